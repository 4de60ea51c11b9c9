#include "cluster_member/consensus_links.h"

#include <algorithm>
#include <utility>

#include "client/offer_again.h"
#include "cluster_member/channels.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kLinkRetry = seconds(1);

}  // namespace

ConsensusLinks::ConsensusLinks(const MemberOptions& options, Client& client, const Secret& draw, Instant now)
    : options_(options), client_(client), subscriptions_(client), draw_(draw) {
    on_members(now);
    subscriptions_.listen(own_channels(options, &MemberAddress::consensus), options.consensus_stream_id);
}

void ConsensusLinks::on_members(Instant now) {
    for (std::unique_ptr<Link>& link : std::exchange(links_, {})) {
        const raft::MemberId id = link->way.to;
        if (const MemberAddress* member = options_.find(id);
            member == nullptr || member->consensus != link->address) {
            link->publication = {};
            link->retry_at = {};
        }
        unused_[id] = std::move(link);
    }
    for (const MemberAddress& member : options_.members) {
        if (member.id == options_.id) {
            continue;
        }
        const Direction way{options_.cluster_id, options_.id, member.id};
        const MemberAuth::Options auth{
            .out = way, .key = options_.key, .other_key = options_.other_key, .draw = draw_};
        auto known = unused_.extract(member.id);
        links_.push_back(known ? std::move(known.mapped()) : std::make_unique<Link>(way, auth, now));
        links_.back()->address = member.consensus;
    }
}

void ConsensusLinks::on_keys() {
    for (const auto& link : links_) {
        link->auth.set_keys(options_.key, options_.other_key);
    }
    for (const auto& [id, link] : unused_) {
        link->auth.set_keys(options_.key, options_.other_key);
    }
}

const ConsensusLinks::Link* ConsensusLinks::find(raft::MemberId member) const {
    const auto found = std::find_if(
        links_.begin(), links_.end(), [member](const auto& link) { return link->way.to == member; });
    return found == links_.end() ? nullptr : found->get();
}

ConsensusLinks::Link* ConsensusLinks::find(raft::MemberId member) {
    return const_cast<Link*>(std::as_const(*this).find(member));
}

void ConsensusLinks::open(Link& link, Instant now) {
    if (link.publication != nullptr || now < link.retry_at) {
        return;
    }
    const Status status = link.publication.is_asked()
                              ? link.publication.look()
                              : link.publication.ask(client_, consensus_channel(options_, link.address),
                                    options_.consensus_stream_id);
    if (!status) {
        link.retry_at = now + kLinkRetry;
        if (options_.on_error) {
            options_.on_error(status.error());
        }
    }
}

int ConsensusLinks::receive(Instant now, ConsensusHandler& handler) {
    return subscriptions_.poll([&](Subscription& subscription) {
        return subscription.poll(
            [&](std::span<const std::byte> datagram, const Header& header) {
                if (header.is_unfragmented()) {
                    take(datagram, header, now, handler);
                }
            },
            kFragmentsMax);
    });
}

int ConsensusLinks::maintain(Instant now) {
    int work = subscriptions_.open() + backups_.poll(now);
    for (const auto& link : links_) {
        open(*link, now);
        if (now < link->auth.deadline() || !is_connected(link->way.to)) {
            continue;
        }
        while (const std::size_t length = link->auth.poll(buffer_, now)) {
            if (!offer(*link, length)) {
                break;
            }
            ++work;
        }
    }
    return work;
}

bool ConsensusLinks::probe_unreachable(raft::MemberId member, Instant now) {
    Link* link = find(member);
    if (link == nullptr || link->publication == nullptr) {
        return false;
    }
    if (link->publication->is_unreachable()) {
        return true;
    }
    if (now >= link->probe_at) {
        // A socket reports a refusal to the send that follows it.
        link->probe_at = now + options_.heartbeat_interval / 16;
        (void)link->publication->append_padding(0);
    }
    return false;
}

void ConsensusLinks::drop_unsent(raft::MemberId member) {
    if (Link* link = find(member); link != nullptr && link->publication != nullptr &&
                                   !link->publication->is_connected() && link->publication->position() > 0) {
        link->publication = {};
    }
}

void ConsensusLinks::take(
    std::span<const std::byte> datagram, const Header& header, Instant now, ConsensusHandler& handler) {
    const auto claimed = MemberAuth::claimed_sender(datagram);
    Link* link = claimed ? find(*claimed) : nullptr;
    if (link == nullptr) {
        const bool is_known = claimed ? unused_.contains(*claimed) : handler.on_unsealed(datagram);
        counts_.refused += is_known || backups_.take(datagram, now) ? 0 : 1;
        return;
    }
    const Opened opened = link->auth.open(datagram);
    if (opened.verdict == AuthVerdict::kMessage) {
        take_message(*link, opened.message, handler);
    } else if (opened.verdict != AuthVerdict::kHandshake) {
        ++counts_.refused;
    } else {
        link->last_handshake = now;
        if (const Image* image = subscriptions_.image_by_session_id(header.session_id());
            image != nullptr && image->peer() != nullptr) {
            link->name = image->peer()->name;
        }
        if (link->session != link->auth.session()) {
            link->session = link->auth.session();
            if (link->auth.is_open()) {
                handler.on_session(link->way.to);
            }
        }
    }
}

void ConsensusLinks::take_message(
    const Link& link, std::span<const std::byte> message, ConsensusHandler& handler) {
    const Direction way = link.way.reversed();
    if (const auto consensus = decode(way, message)) {
        handler.on_consensus(*consensus);
        return;
    }
    bool is_taken = false;
    (void)sbe::dispatch<CatchupMessages>(message, [&](const auto& other) {
        if (direction_of(other) == way) {
            is_taken = true;
            handler.on_catchup(way.from, other);
        }
    });
    counts_.refused += is_taken || handler.on_comparison(way, message) ? 0 : 1;
}

void ConsensusLinks::send(const raft::Message& message) {
    if (Link* link = find(message.to)) {
        seal_and_offer(*link, encode(options_.cluster_id, message, std::span(buffer_).subspan(kSealFront)));
    }
}

void ConsensusLinks::send_unsealed(raft::MemberId to, std::span<const std::byte> datagram) {
    if (Link* link = find(to); link != nullptr && link->publication != nullptr) {
        (void)link->publication->offer(datagram);
    }
}

void ConsensusLinks::seal_and_offer(Link& link, std::size_t length) {
    const std::size_t sealed = link.auth.seal(buffer_, length);
    counts_.lost += sealed > 0 && offer(link, sealed) ? 0 : 1;
}

bool ConsensusLinks::offer(Link& link, std::size_t length) {
    if (link.publication == nullptr) {
        return false;
    }
    const auto datagram = std::span<const std::byte>(buffer_).first(length);
    const OfferResult result = client::offer_again([&] { return link.publication->offer(datagram); });
    return result.is_ok();
}

bool ConsensusLinks::is_connected(raft::MemberId to) const {
    const Link* link = find(to);
    return link != nullptr && link->publication != nullptr && link->publication->is_connected();
}

std::int64_t ConsensusLinks::room(raft::MemberId to) const {
    return is_connected(to) ? find(to)->publication->available_window() : 0;
}

bool ConsensusLinks::has_session(raft::MemberId with) const {
    const Link* link = find(with);
    return link != nullptr && link->auth.is_open() && !link->auth.is_asking();
}

std::optional<Instant> ConsensusLinks::last_handshake(raft::MemberId of) const {
    const Link* link = find(of);
    return link == nullptr ? std::nullopt : link->last_handshake;
}

std::string_view ConsensusLinks::name_of(raft::MemberId member) const {
    const Link* link = find(member);
    return link == nullptr ? std::string_view() : link->name;
}

ProtocolVersion ConsensusLinks::protocol(raft::MemberId with) const {
    const Link* link = find(with);
    return link == nullptr ? ProtocolVersion::kNone : link->auth.protocol();
}

}  // namespace fulmar::cluster
