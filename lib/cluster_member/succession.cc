#include "cluster_member/succession.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "cluster/silence_schema.h"
#include "cluster/successor_schema.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kNamingInterval = milliseconds(100);
constexpr Duration kSilencesInterval = milliseconds(500);
constexpr std::size_t kSilencesInMessage = 96;
/// More would crowd the heartbeats out of their stream.
constexpr std::size_t kSilencesMax = 12 * kSilencesInMessage;
/// Prepared streams stay this long, so that a leader that stalls again and again does not make the clients'
/// drivers create buffers each time.
constexpr Duration kPreparedLife = seconds(5);

}  // namespace

void Succession::poll(Instant now) {
    const raft::Node& node = parts_.node;
    if (node.role() == raft::Role::kLeader) {
        has_made_log_ = false;
        if (now >= name_at_ || led_ != node.term()) {
            name_successor(now);
        }
        if (now >= tell_at_ && parts_.options.layer.reads_log) {
            tell_silences(now);
        }
    } else if (const raft::Term term = node.term_in_sight(); term != 0) [[unlikely]] {
        prepare(term, now);
    } else if (std::exchange(has_made_log_, false)) [[unlikely]] {
        make_log_at_ = now + kPreparedLife;
    }
    if (auto& told = parts_.sessions.told_silences();
        !told.empty() && node.role() != raft::Role::kLeader && node.hears_leader() &&
        parts_.links.is_connected(node.leader()) && !parts_.links.has_met(node.leader())) {
        told.clear();  // This leader will not bring the list up to date.
    }
    if (drop_at_ && now >= *drop_at_) [[unlikely]] {
        drop_at_.reset();
        parts_.publisher.drop_prepared();
        parts_.sessions.drop_spare_streams();
    }
}

bool Succession::on_message(const Direction& way, std::span<const std::byte> message) {
    const auto named = sbe::Decoder<SuccessorNamed>::decode(message);
    if (!named || direction_of(*named) != way) {
        return on_silences(way, message);
    }
    if (way.from == parts_.node.leader()) {
        successor_ = named->get<"successor">();
        parts_.node.on_successor(way.from, named->get<"term">(), successor_);
    }
    return true;
}

void Succession::tell_silences(Instant now) {
    tell_at_ = now + kSilencesInterval;
    if (!parts_.sessions.told_silences().empty()) {
        return;  // This member does not serve yet, so its predecessor's list still holds.
    }
    auto silences = parts_.sessions.silences(now);
    silences.resize(std::min(silences.size(), kSilencesMax));
    for (std::size_t first = 0; first == 0 || first < silences.size(); first += kSilencesInMessage) {
        const auto part =
            std::span(silences).subspan(first, std::min(kSilencesInMessage, silences.size() - first));
        const auto fill = [&](sbe::Encoder<SilentClients>& message) {
            auto clients = message.set<"first">(static_cast<std::uint32_t>(first)).group<"clients">();
            for (const ClientSessions::Silence& each : part) {
                clients.add()
                    .set<"clusterSessionId">(each.session)
                    .set<"milliseconds">(static_cast<std::uint32_t>(each.length.ns / milliseconds(1).ns));
            }
        };
        for (const PeerHealth& peer : parts_.health.peers) {
            if (parts_.links.is_connected(peer.id)) {
                parts_.links.send<SilentClients>(peer.id, fill);
            }
        }
    }
}

bool Succession::on_silences(const Direction& way, std::span<const std::byte> message) {
    const auto told = sbe::Decoder<SilentClients>::decode(message);
    if (!told || direction_of(*told) != way) {
        return false;
    }
    if (way.from == parts_.node.leader() && told->get<"first">() < kSilencesMax) {
        auto& known = parts_.sessions.told_silences();
        known.resize(std::min<std::size_t>(known.size(), told->get<"first">()));
        for (const auto& each : told->group<"clients">()) {
            known.push_back({each.get<"clusterSessionId">(), milliseconds(each.get<"milliseconds">())});
        }
    }
    return true;
}

/// A fit successor stays, since the follower with the longest log changes with every packet.
void Succession::name_successor(Instant now) {
    const raft::Node& node = parts_.node;
    if (std::exchange(led_, node.term()) != node.term()) {
        successor_ = raft::kNobody;
        mark_ = node.commit();
    }
    if (!is_fit(successor_)) {
        successor_ = raft::kNobody;
        for (const PeerHealth& peer : parts_.health.peers) {
            if (is_fit(peer.id) && node.acknowledged_by(peer.id) > node.acknowledged_by(successor_)) {
                successor_ = peer.id;
            }
        }
    }
    mark_ = node.commit();
    name_at_ = now + (successor_ == raft::kNobody ? parts_.options.heartbeat_interval : kNamingInterval);
    if (successor_ == raft::kNobody) {
        return;
    }
    for (const PeerHealth& peer : parts_.health.peers) {
        if (parts_.links.is_connected(peer.id)) {
            parts_.links.send<SuccessorNamed>(peer.id, [&](sbe::Encoder<SuccessorNamed>& named) {
                named.set<"term">(led_).set<"successor">(successor_);
            });
        }
    }
}

/// A member with a wrong clock or without its ingress campaigns last.
bool Succession::is_fit(raft::MemberId member) const {
    const raft::Member* listed = parts_.node.membership().find(member);
    const auto peer = std::ranges::find(parts_.health.peers, member, &PeerHealth::id);
    return listed != nullptr && listed->is_voter && peer != parts_.health.peers.end() &&
           peer->standing != Standing::kUnreachable && !peer->has(kSignLacksIngress) &&
           parts_.node.acknowledged_by(member) >= mark_ &&
           std::abs(peer->clock_difference.value_or(Duration{}).ns) <= kClockDifferenceMax.ns &&
           !parts_.comparison.is_apart(member) && parts_.links.has_met(member);
}

/// The log may still grow during the silence. Its stream is then replaced, but at most once in each interval.
/// After a false alarm it is replaced only for an election, so a leader that stalls often costs few logs.
void Succession::prepare(raft::Term term, Instant now) {
    if (now < prepare_at_) {
        return;
    }
    const raft::Node& node = parts_.node;
    const bool may_make = now >= make_log_at_ || node.role() != raft::Role::kFollower;
    const bool is_made = may_make && parts_.publisher.prepare(term, node.log_end(), node.membership());
    has_made_log_ |= is_made && node.role() == raft::Role::kFollower;
    if (is_made || !may_make) {
        prepare_at_ = now + parts_.options.heartbeat_interval;
        drop_at_ = now + kPreparedLife;
        parts_.sessions.open_spare_streams(parts_.open_sessions);
    }
}

}  // namespace fulmar::cluster
