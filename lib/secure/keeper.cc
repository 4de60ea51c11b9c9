#include "secure/keeper.h"

#include <algorithm>
#include <functional>
#include <variant>

#include "base/plant.h"

namespace fulmar::secure {
namespace {

/// Another handshake may begin beside one that has not got on for so long. Both go on, because the first may
/// only be slow.
constexpr Duration kHandshakeStall = milliseconds(500);
/// A handshake keeps its place for so long among as many of other hosts.
constexpr Duration kHandshakeGrace = seconds(1);
constexpr Duration kPauseAfterFailure = seconds(1);
constexpr Duration kBacklogInterval = milliseconds(1);
constexpr int kLettersPerPoll = 64;
/// A finished handshake stays to acknowledge repeats. It has no TLS any more.
constexpr std::size_t kFinishedPerOpen = 4;

bool is_open_client(const Handshake& handshake, const std::pair<port::IpAddress, RunId>& claim) {
    const Handshake::Start& start = handshake.start();
    return !start.is_server && !handshake.is_finished() &&
           std::pair(start.place.address.ip, start.run) == claim;
}

}  // namespace

Keeper::Keeper(const LinkOptions& options, const RunId& run, Crypto& crypto,
    std::shared_ptr<const Credentials> credentials, Roles roles, Posts& posts, Journal& journal)
    : journal_(journal),
      credentials_(std::move(credentials)),
      links_(options, run, crypto, std::move(roles), posts, journal),
      context_{run, crypto, links_, posts, journal} {
    show_credentials();
}

void Keeper::show_credentials() {
    const auto role = links_.roles().judge(credentials_->own());
    journal_.change([&](LinkReport& report) {
        report.name = credentials_->own().name;
        report.role = role ? std::optional(*role) : std::nullopt;
        report.expires_at = credentials_->own().expires_at;
        report.due_at = credentials_->own().due_at;
    });
}

Status Keeper::use(Instant now, std::shared_ptr<const Credentials> credentials, Roles roles) {
    if (credentials->own().name != credentials_->own().name) {
        return fail(ErrorCode::kGeneric, "the certificate is for " + credentials->own().name +
                                             ", but this driver runs as " + credentials_->own().name +
                                             ": restart it to change its name");
    }
    links_.use(now, std::move(roles));
    const bool trusts_less = !std::ranges::includes(credentials->authorities(), credentials_->authorities());
    if (trusts_less) {
        std::erase_if(handshakes_, [](const auto& each) { return !each.second.handshake->is_finished(); });
    }
    if (trusts_less || credentials->own().fingerprint != credentials_->own().fingerprint) {
        links_.renew_all(now, trusts_less);
    }
    credentials_ = std::move(credentials);
    pauses_.clear();
    show_credentials();
    return Done{};
}

int Keeper::poll(Instant now) {
    last_poll_ = now;
    int work = 0;
    for (Post& post : context_.posts) {
        post.to_sealer.flush();
        for (int i = 0; i < kLettersPerPoll; ++i, ++work) {
            const auto letter = post.to_keeper.take();
            if (letter == nullptr) {
                break;
            }
            std::visit([&](const auto& each) { read(now, each); }, *letter);
        }
    }
    std::erase_if(handshakes_, [&](const auto& each) {
        Handshake& handshake = *each.second.handshake;
        if (now - each.second.began < kHandshakeTimeout) {
            handshake.transmit(now);
            return false;
        }
        if (!handshake.is_finished()) {
            journal_.count(LinkRefusal::kAbandoned);
        }
        return true;
    });
    std::erase_if(pauses_, [now](const auto& each) { return now >= each.second.until; });
    const auto open = static_cast<std::size_t>(std::ranges::count_if(handshakes_, [](const auto& each) {
        return !each.second.handshake->start().is_server && !each.second.handshake->is_finished();
    }));
    if (std::exchange(open_told_, open) != open) {
        journal_.change([open](LinkReport& report) { report.open_handshakes = open; });
    }
    links_.poll(now);
    return work;
}

Instant Keeper::due() const {
    Instant due = links_.due();
    for (const auto& [key, open] : handshakes_) {
        due = earlier(due, earlier(open.handshake->stream().due(), open.began + kHandshakeTimeout));
    }
    for (const Post& post : context_.posts) {
        due = post.to_sealer.is_backlogged() ? earlier(due, last_poll_ + kBacklogInterval) : due;
    }
    return due;
}

void Keeper::read(Instant now, const Reach& reach) {
    const Claim claim{reach.place.address.ip, reach.run};
    if (links_.has_just_renewed(now, reach.run, reach.generation)) {
        return;
    }
    // One handshake stands for all ports of a host.
    if (const auto paused = pauses_.find(claim); paused != pauses_.end()) {
        return journal_.explain(reach.place.address, paused->second.refusal);
    }
    if (reach.run == context_.run) {
        return link_with_self(now, reach);
    }
    for (const auto& [key, open] : handshakes_) {
        if (is_open_client(*open.handshake, claim) && open.handshake->start().place == reach.place) {
            return open.handshake->use_cookie(reach.cookie);
        }
    }
    if (const Handshake* own = find_own(claim);
        own != nullptr && now - own->stream().progress() < kHandshakeStall) {
        return;
    }
    std::uint64_t number = 0;
    context_.crypto.random(std::as_writable_bytes(std::span(&number, 1)));
    if (Open* open = begin(now, {false, number, reach.place, reach.run, reach.cookie})) {
        settle(now, *open);
    }
}

/// Both ends are this keeper, so random secrets need no handshake.
void Keeper::link_with_self(Instant now, const Reach& reach) {
    const std::uint32_t number = links_.new_number();
    Agreement agreement{context_.run, credentials_->own(), reach.place.address, number, number,
        {links_.generation(context_.run) + 1}};
    const auto half = std::span(agreement.secrets).first(agreement.secrets.size() / 2);
    context_.crypto.random(half);
    std::ranges::copy(half, half.end());
    if (const auto refused = links_.add(now, agreement)) {
        journal_.refuse(now, reach.place.address, {*refused, credentials_->own().name});
        pauses_[{reach.place.address.ip, reach.run}] = {
            now + kPauseAfterFailure, {*refused, credentials_->own().name}};
    } else {
        confirm(now, number);
    }
}

void Keeper::read(Instant now, const Piece& piece) {
    const auto packet = LinkPacket::read(piece.bytes);
    if (!packet) {
        return;
    }
    const bool is_server = packet->type == LinkPacket::Type::kToServer;
    const auto found = handshakes_.find({packet->number, is_server});
    Open* open = found != handshakes_.end() ? &found->second : nullptr;
    if (open == nullptr && is_server && packet->index == 0 && !packet->data.empty() &&
        packet->run != context_.run) {
        // If both ends begin at once, the lower one goes on.
        const Handshake* own =
            context_.run < packet->run ? find_own({piece.place.address.ip, packet->run}) : nullptr;
        if (own == nullptr || now - own->stream().progress() >= kHandshakeStall) {
            open = begin(now, {true, packet->number, piece.place, packet->run});
        }
    }
    if (open == nullptr) {
        return;
    }
    // A server with several addresses may answer from another one.
    Place from = piece.place;
    from.address.ip = is_server ? from.address.ip : open->handshake->start().place.address.ip;
    if (from == open->handshake->start().place) {
        open->handshake->receive(now, *packet);
        settle(now, *open);
    }
}

void Keeper::read(Instant now, const Confirm& confirmed) {
    confirm(now, confirmed.key_number);
}

void Keeper::read(Instant now, const Refused& refused) {
    journal_.tell(now, refused.address, refused.refusal);
}

void Keeper::read(Instant /*now*/, const TookPlain& plain) {
    journal_.say(port::to_string(plain.address) +
                 " still sends plain packets: give it a `secure-dir` and secure=send before the last round");
}

/// Returns the one that has got on last, if this end has begun several.
Handshake* Keeper::find_own(const Claim& claim) const {
    Handshake* latest = nullptr;
    for (const auto& [key, open] : handshakes_) {
        if (is_open_client(*open.handshake, claim) &&
            (latest == nullptr || latest->stream().progress() < open.handshake->stream().progress())) {
            latest = open.handshake.get();
        }
    }
    return latest;
}

/// The host that has the most open handshakes gives up its oldest one, so no host keeps another out.
bool Keeper::make_room(Instant now, const port::IpAddress& host) {
    const auto host_of = [](const auto& each) { return each.second.handshake->start().place.address.ip; };
    const auto is_open = [](const auto& each) { return !each.second.handshake->is_finished(); };
    std::map<port::IpAddress, std::size_t> opened;
    std::size_t total = 0;
    std::size_t most = 0;
    for (const auto& each : handshakes_) {
        if (is_open(each)) {
            ++total;
            most = std::max(most, ++opened[host_of(each)]);
        }
    }
    FULMAR_SIM_ASSERT(total <= kHandshakesMax && handshakes_.size() <= kHandshakesMax * kFinishedPerOpen,
        "strangers cannot make the table of handshakes grow");
    const auto oldest = [&](auto is_candidate) {
        return std::ranges::min_element(handshakes_, {},
            [&](const auto& each) { return is_candidate(each) ? each.second.began : Instant::never(); });
    };
    if (total < kHandshakesMax) {
        if (handshakes_.size() >= kHandshakesMax * kFinishedPerOpen) {
            handshakes_.erase(oldest(std::not_fn(is_open)));
        }
        return true;
    }
    const auto victim =
        oldest([&](const auto& each) { return is_open(each) && opened[host_of(each)] == most; });
    if (most <= opened[host] + 1 && now - victim->second.began < kHandshakeGrace) {
        return false;
    }
    journal_.count(LinkRefusal::kAbandoned);
    handshakes_.erase(victim);
    return true;
}

Keeper::Open* Keeper::begin(Instant now, const Handshake::Start& start) {
    FULMAR_SIM_ASSERT(start.run != context_.run, "a driver's link to itself has no handshake");
    if (!make_room(now, start.place.address.ip)) {
        journal_.refuse(now, start.place.address, {LinkRefusal::kBusy});
        return nullptr;
    }
    auto tls = credentials_->begin(start.is_server);
    if (tls == nullptr) {
        journal_.refuse(now, start.place.address, {LinkRefusal::kHandshake, "", "TLS has no memory"});
        return nullptr;
    }
    Open& open = handshakes_[{start.number, start.is_server}];
    open = {std::make_unique<Handshake>(now, context_, start, std::move(tls)), now,
        credentials_->own().fingerprint};
    return &open;
}

/// Acts on what a handshake has just done. It is not removed.
void Keeper::settle(Instant now, Open& open) {
    Handshake& handshake = *open.handshake;
    const Handshake::Start& start = handshake.start();
    if (const auto failure = handshake.take_failure()) {
        journal_.refuse(now, start.place.address, *failure);
        if (!start.is_server) {
            pauses_[{start.place.address.ip, start.run}] = {now + kPauseAfterFailure, *failure};
        }
    }
    if (const auto key_number = handshake.take_confirmed()) {
        confirm(now, *key_number);
        if (open.own_fingerprint != credentials_->own().fingerprint) {
            links_.renew(now, start.run);
        }
    }
    handshake.transmit(now);
}

/// A handshake of this end that has crossed the other's is not needed any more.
void Keeper::confirm(Instant now, std::uint32_t key_number) {
    const auto run = links_.confirm(now, key_number);
    std::erase_if(handshakes_, [&](const auto& each) {
        const Handshake& handshake = *each.second.handshake;
        return !handshake.start().is_server && handshake.start().run == run &&
               !handshake.stream().is_answered();
    });
}

}  // namespace fulmar::secure
