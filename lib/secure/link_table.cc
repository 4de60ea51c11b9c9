#include "secure/link_table.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/plant.h"

namespace fulmar::secure {
namespace {

constexpr Duration kLinkLookInterval = seconds(1);

std::string describe_link(const LinkPeer& peer, const port::Endpoint& address) {
    return "the link with " + peer.name + " (" + std::string(link_role_name(peer.role)) + ") at " +
           port::to_string(address);
}

}  // namespace

LinkTable::LinkTable(
    const LinkOptions& options, const RunId& run, Crypto& crypto, Roles roles, Posts& posts, Journal& journal)
    : options_(options),
      run_(run),
      crypto_(crypto),
      roles_(std::move(roles)),
      posts_(posts),
      journal_(journal) {}

template <class Letter>
void LinkTable::tell_sealers(const Letter& letter) {
    for (Post& post : posts_) {
        post.to_sealer.post(letter);
    }
}

std::uint32_t LinkTable::new_number() {
    std::uint32_t number = 0;
    while (number == 0 || numbers_.contains(number)) {
        crypto_.random(std::as_writable_bytes(std::span(&number, 1)));
        number &= word::kKeyNumber;
    }
    return number;
}

std::uint64_t LinkTable::generation(const RunId& run) const {
    const auto found = links_.find(run);
    FULMAR_SIM_ASSERT(found == links_.end() || !found->second.keys.empty(), "a link ends with its last keys");
    return found == links_.end() ? 0
                                 : std::ranges::max(found->second.keys, {}, &KeySet::rank).rank.generation;
}

bool LinkTable::has_just_renewed(Instant now, const RunId& run, std::uint64_t generation) const {
    const auto found = links_.find(run);
    return found != links_.end() && found->second.sealing && found->second.sealing->generation > generation &&
           now - found->second.renewed < kOverlap;
}

const LinkPeer* LinkTable::intern(const LinkPeer& peer) {
    return peers_.size() < kPeersMax || peers_.contains(peer) ? &*peers_.insert(peer).first : nullptr;
}

std::unique_ptr<Keys> LinkTable::make_keys(const Agreement& agreement, Side side) {
    const auto cipher = [&](bool opens, Side from, Side to) {
        return crypto_.cipher(Bytes(agreement.secrets)
                                  .subspan(secret_index(opens, from, to) * kSecretBytes)
                                  .first<kSecretBytes>());
    };
    auto keys = std::make_unique<Keys>();
    keys->own_number = agreement.own_number;
    keys->peer_number = agreement.peer_number;
    keys->rank = agreement.rank;
    for (const Side other : kSides) {
        const auto& seals = keys->outgoing[index_of(other)].cipher = cipher(false, side, other);
        const auto& opens = keys->incoming[index_of(other)].cipher = cipher(true, other, side);
        if (seals == nullptr || opens == nullptr) {
            return nullptr;
        }
    }
    return keys;
}

/// The name that has the most links gives up the one that it has used least recently.
bool LinkTable::make_room(const LinkPeer* peer) {
    if (links_.size() < kLinksMax) {
        return true;
    }
    std::map<const LinkPeer*, std::size_t> counts;
    std::size_t most = 0;
    for (const auto& [run, link] : links_) {
        most = std::max(most, ++counts[link.facts->peer]);
    }
    if (most <= counts[peer] + 1) {
        return false;
    }
    const auto victim = std::ranges::min_element(links_, {}, [&](const auto& each) {
        return counts[each.second.facts->peer] == most ? each.second.used : Instant::never();
    });
    end(victim->second, "its name has the most links, and another peer needs one");
    forget_ended();
    return true;
}

std::optional<LinkRefusal> LinkTable::add(Instant now, Agreement& agreement) {
    FULMAR_SIM_ASSERT(agreement.own_number != 0 && agreement.own_number <= word::kKeyNumber,
        "a key's number fits into a datagram's header");
    std::array keys{make_keys(agreement, Side::kSender), make_keys(agreement, Side::kReceiver)};
    crypto_.wipe(agreement.secrets);
    const auto role = roles_.judge(agreement.certificate);
    if (!role) {
        return role.error();
    }
    if (keys[0] == nullptr || keys[1] == nullptr || numbers_.contains(agreement.own_number)) {
        return LinkRefusal::kHandshake;
    }
    const LinkPeer* peer = intern({agreement.certificate.name, *role});
    if (peer == nullptr || (!links_.contains(agreement.run) && !make_room(peer))) {
        return LinkRefusal::kBusy;
    }
    Entry& link = links_[agreement.run];
    if (link.facts == nullptr) {
        link.facts = std::make_shared<LinkFacts>(agreement.run, peer);
    } else if (link.facts->peer != peer) {
        return LinkRefusal::kHandshake;
    }
    link.address = agreement.address;
    link.used = now;
    link.keys.push_back(
        {agreement.own_number, agreement.rank, agreement.certificate, now + kConfirmationTimeout});
    numbers_[agreement.own_number] = agreement.run;
    FULMAR_SIM_ASSERT(links_.size() <= kLinksMax, "a new link in a full table replaces another");
    for (const Side side : kSides) {
        posts_[index_of(side)].to_sealer.post(AddKeys{link.facts, std::move(keys[index_of(side)])});
    }
    due_ = now;
    return std::nullopt;
}

std::optional<RunId> LinkTable::confirm(Instant now, std::uint32_t key_number) {
    const auto found = numbers_.find(key_number);
    if (found == numbers_.end()) {
        return std::nullopt;
    }
    const RunId run = found->second;
    Entry& link = links_.at(run);
    FULMAR_SIM_ASSERT(std::ranges::count(link.keys, key_number, &KeySet::number) == 1,
        "a number in use names one set of keys");
    KeySet& confirmed = *std::ranges::find(link.keys, key_number, &KeySet::number);
    if (std::exchange(confirmed.is_confirmed, true)) {
        return std::nullopt;
    }
    if (!link.sealing && run != run_) {
        journal_.say(describe_link(*link.facts->peer, link.address) + " is up");
    }
    if (!link.sealing || *link.sealing < confirmed.rank) {
        link.sealing = confirmed.rank;
        link.renewed = now;
        // One end asks a little earlier, so that handshakes do not cross.
        link.renew_at = now + options_.key_lifetime - (run_ < run ? options_.key_lifetime / 16 : Duration{});
        confirmed.drop_at = now + options_.key_lifetime + kRenewalTimeout;
    }
    for (KeySet& keys : link.keys) {
        if (keys.is_confirmed && keys.rank < *link.sealing) {
            keys.drop_at = earlier(keys.drop_at, now + kOverlap);
        }
    }
    tell_sealers(Confirm{key_number});
    journal_.change([&](LinkReport& report) { report.handshakes += run != run_ ? 1 : 0; });
    due_ = now;
    return run;
}

void LinkTable::use(Instant now, Roles roles) {
    roles_ = std::move(roles);
    for (auto& [run, link] : links_) {
        const auto is_refused = [&, &link = link](const KeySet& keys) {
            const auto role = roles_.judge(keys.certificate);
            return !role || *role != link.facts->peer->role;
        };
        const auto sealing = std::ranges::find(link.keys, link.sealing, &KeySet::rank);
        if (sealing == link.keys.end() || !is_refused(*sealing)) {
            drop_keys(link, is_refused);
        } else if (!FULMAR_PLANTED(kDeniedStillServed)) {
            const auto role = roles_.judge(sealing->certificate);
            end(link, role ? "its role has changed" : layout::words_of(role.error()).reason);
        }
    }
    forget_ended();
    due_ = now;
}

void LinkTable::renew_all(Instant now, bool must) {
    for (auto& [run, link] : links_) {
        link.renew_at = now;
        if (must) {
            drop_keys(link, [](const KeySet& keys) { return !keys.is_confirmed; });
            for (KeySet& keys : link.keys) {
                keys.drop_at = earlier(keys.drop_at, now + kRenewalTimeout);
            }
        }
    }
    forget_ended();
    due_ = now;
}

void LinkTable::renew(Instant now, const RunId& run) {
    if (const auto found = links_.find(run); found != links_.end()) {
        found->second.renew_at = due_ = now;
    }
}

template <class Predicate>
void LinkTable::drop_keys(Entry& link, Predicate is_over) {
    std::erase_if(link.keys, [&](const KeySet& keys) {
        if (!is_over(keys)) {
            return false;
        }
        FULMAR_SIM_ASSERT(numbers_.contains(keys.number), "keys are dropped once");
        numbers_.erase(keys.number);
        tell_sealers(DropKeys{keys.number});
        return true;
    });
}

void LinkTable::end(Entry& link, std::string_view why) {
    if (link.facts->run != run_) {
        journal_.say(describe_link(*link.facts->peer, link.address) + " has ended: " + std::string(why));
    }
    drop_keys(link, [](const KeySet&) { return true; });
}

void LinkTable::forget_ended() {
    std::erase_if(links_, [](const auto& each) { return each.second.keys.empty(); });
    const auto is_up = [this](const auto& each) { return each.second.sealing && each.first != run_; };
    const auto links = static_cast<std::size_t>(std::ranges::count_if(links_, is_up));
    if (std::exchange(links_told_, links) != links) {
        journal_.change([&](LinkReport& report) { report.links = links; });
    }
}

/// Members and operators see their own certificates in the status. A driver inside a program has no status.
void LinkTable::tell_first_expiry() {
    const Certificate* first = nullptr;
    for (const auto& [run, link] : links_) {
        const auto keys = std::ranges::find(link.keys, link.sealing, &KeySet::rank);
        if (keys != link.keys.end() && !link.facts->peer->acts_as(LinkRole::kOperator) &&
            (first == nullptr || keys->certificate.due_at < first->due_at)) {
            first = &keys->certificate;
        }
    }
    if (first != nullptr ? first->expires_at != expiry_told_.at || first->due_at != expiry_told_.due_at ||
                               first->name != expiry_told_.name
                         : expiry_told_ != PeerExpiry{}) {
        expiry_told_ =
            first != nullptr ? PeerExpiry{first->expires_at, first->name, first->due_at} : PeerExpiry{};
        journal_.change([this](LinkReport& report) { report.first_peer_expiry = expiry_told_; });
    }
}

void LinkTable::tend(Instant now, Entry& link) {
    if (link.facts->is_used.exchange(false, std::memory_order_relaxed)) {
        link.used = now;
    }
    const auto sealing = std::ranges::find(link.keys, link.sealing, &KeySet::rank);
    if (sealing != link.keys.end() && (now - link.used > kIdleTime || now >= sealing->drop_at)) {
        return end(link, now >= sealing->drop_at ? "its keys were not renewed" : "it is idle");
    }
    drop_keys(link, [now](const KeySet& keys) { return now >= keys.drop_at; });
    if (now >= link.renew_at) {
        link.renew_at = Instant::never();
        tell_sealers(Renew{link.facts->run});
    }
    due_ = earlier(due_, earlier(link.renew_at, now + kLinkLookInterval));
    for (const KeySet& keys : link.keys) {
        due_ = earlier(due_, keys.drop_at);
    }
}

void LinkTable::poll(Instant now) {
    if (now < due_) {
        return;
    }
    due_ = Instant::never();
    for (auto& [run, link] : links_) {
        tend(now, link);
    }
    forget_ended();
    tell_first_expiry();
}

}  // namespace fulmar::secure
