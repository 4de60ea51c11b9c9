#include "cluster_member/member_counters.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/assert.h"
#include "base/bytes.h"
#include "cluster_member/consensus_links.h"
#include "layout/counters.h"
#include "raft/node.h"

namespace fulmar::cluster {
namespace {

client::PendingCounter counter(
    const MemberOptions& options, Client& client, std::int32_t type_id, const std::string& name) {
    std::array<std::byte, sizeof options.cluster_id> key;
    base::store_le<std::int32_t>(key.data(), 0, options.cluster_id);
    const std::string label = name + " - clusterId=" + std::to_string(options.cluster_id);
    return {client, {.type_id = type_id, .key = key, .label = label}};
}

std::int64_t role_value(raft::Role role) {
    switch (role) {
        case raft::Role::kLearner:
        case raft::Role::kFollower: return 0;
        case raft::Role::kPreCandidate:
        case raft::Role::kCandidate: return 1;
        case raft::Role::kLeader: return 2;
    }
    return 0;
}

}  // namespace

client::PendingCounter counter_about(raft::MemberId member, const MemberOptions& options, Client& client,
    std::int32_t type_id, const std::string& name, std::span<const std::byte> key_rest) {
    constexpr std::size_t kRestInKey = kMemberIdInKey + sizeof member;
    std::array<std::byte, layout::kCounterKeyMax> key{};
    FULMAR_ASSERT(key_rest.size() <= key.size() - kRestInKey, "the key fits into a counter");
    base::store_le<std::int32_t>(key.data(), 0, options.cluster_id);
    base::store_le<std::int32_t>(key.data(), kMemberIdInKey, member);
    std::ranges::copy(key_rest, key.begin() + kRestInKey);
    const std::string label =
        name + " - memberId=" + std::to_string(member) + " clusterId=" + std::to_string(options.cluster_id);
    return {client,
        {.type_id = type_id, .key = std::span(key).first(kRestInKey + key_rest.size()), .label = label}};
}

MemberCounters::MemberCounters(const MemberOptions& options, Client& client)
    : role_(counter(options, client, counter_type::kNodeRole, "Cluster node role")),
      term_(counter(options, client, counter_type::kTerm, "Cluster leadership term id")),
      written_(counter(options, client, counter_type::kLogWritten, "Cluster log-written:")),
      durable_(counter(options, client, counter_type::kLogDurable, "Cluster log-durable:")),
      commit_(counter(options, client, counter_type::kCommitPosition, "Cluster commit-pos:")),
      consensus_refused_(
          counter(options, client, counter_type::kConsensusRefused, "Cluster members' messages refused")),
      ingress_refused_(
          counter(options, client, counter_type::kIngressRefused, "Cluster clients' messages refused")),
      differences_(counter(options, client, counter_type::kDifferences, "Cluster members' differences")),
      level_(counter(options, client, counter_type::kLevel, "Cluster level")),
      leader_(counter_about(options.id, options, client, counter_type::kLeaderId, "Cluster leader id")),
      applied_(counter_about(options.id, options, client, counter_type::kApplied, "Cluster log-applied:")),
      leader_commit_(counter_about(
          options.id, options, client, counter_type::kLeaderCommit, "Cluster leader's commit:")) {
    on_members(options, client);
}

void MemberCounters::on_members(const MemberOptions& options, Client& client) {
    std::erase_if(peers_, [&options](const Peer& peer) { return options.find(peer.id) == nullptr; });
    for (const MemberAddress& other : options.members) {
        if (other.id != options.id && std::ranges::count(peers_, other.id, &Peer::id) == 0) {
            peers_.push_back({other.id,
                counter_about(
                    other.id, options, client, counter_type::kPeerAcknowledged, "Cluster peer acknowledged:"),
                counter_about(other.id, options, client, counter_type::kPeerLink, "Cluster peer link")});
        }
    }
}

void MemberCounters::renew_progress(
    const raft::Node& node, const ConsensusLinks& links, std::int64_t applied) {
    const auto renew = [](client::PendingCounter& pending, std::int64_t value) {
        if (pending.poll()) {
            pending.set(value);
        }
    };
    renew(leader_, node.role() == raft::Role::kPreCandidate ? raft::kNobody : node.leader());
    renew(applied_, applied);
    for (Peer& peer : peers_) {
        renew(peer.acknowledged, node.role() == raft::Role::kLeader ? node.acknowledged_by(peer.id) : -1);
        renew(peer.link, node.membership().find(peer.id) == nullptr ? -1
                         : links.is_connected(peer.id)              ? 1
                                                                    : 0);
    }
    renew(leader_commit_, std::max(node.commit(), node.leader_commit()));
}

void MemberCounters::set(const Values& values) {
    if (!are_there_) {
        are_there_ = true;
        for (client::PendingCounter* counter : {&role_, &term_, &written_, &durable_, &commit_,
                 &consensus_refused_, &ingress_refused_, &differences_, &level_}) {
            are_there_ = counter->poll() && are_there_;
        }
    }
    role_.set(role_value(values.role));
    term_.set(values.term);
    written_.set(values.written);
    durable_.set(values.durable);
    commit_.set(values.commit);
    consensus_refused_.set(static_cast<std::int64_t>(values.consensus_refused));
    ingress_refused_.set(static_cast<std::int64_t>(values.ingress_refused));
    differences_.set(static_cast<std::int64_t>(values.differences));
    level_.set(static_cast<std::int64_t>(values.level));
}

}  // namespace fulmar::cluster
