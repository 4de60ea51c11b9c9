#include "cluster_member/health/standings.h"

#include <algorithm>

namespace fulmar::cluster {

void CatchingUp::look(const Positions& positions, Instant now) {
    if (positions.leader_commit == 0) {
        mark_ = 0;
        return;
    }
    if (mark_ == 0) {
        mark_ = positions.leader_commit;
        marked_ = now;
    }
    const bool is_in_time = now - marked_ <= kLagMax;
    if ((has_applied_ ? positions.commit : positions.applied) >= mark_) {
        // A member that was stopped itself finds its mark old, although it may lack nothing.
        is_caught_up_ = is_in_time || (is_caught_up_ && positions.commit >= positions.leader_commit);
        has_applied_ = has_applied_ || is_caught_up_;
        mark_ = 0;
    } else if (!is_in_time) {
        is_caught_up_ = false;
    }
}

std::int64_t LastingLag::look(std::int64_t position, std::int64_t commit, Instant now) {
    if (position < 0 || position >= commit) {
        *this = {};
        return 0;
    }
    const bool is_mark_old = mark_ > 0 && now - marked_ > CatchingUp::kLagMax;
    is_late_ = is_mark_old || (is_late_ && position < mark_);
    if (position >= mark_) {
        mark_ = commit;
        marked_ = now;
    }
    return is_late_ ? commit - position : 0;
}

Standing standing_of(const MemberFacts& facts, const raft::Membership& membership) {
    const raft::Member* member = membership.find(facts.id);
    if (member == nullptr) {
        return Standing::kRemoved;
    }
    if (!facts.answers) {
        return Standing::kUnreachable;
    }
    if (facts.disk && !membership.admits(facts.id, *facts.disk)) {
        return Standing::kOtherDisk;
    }
    const bool has_log = facts.told == Standing::kVoter || facts.told == Standing::kPermanentLearner;
    if (!member->is_voter && facts.stays_learner) {
        return has_log ? Standing::kPermanentLearner : Standing::kCatchingUp;
    }
    if (!member->is_voter) {
        return Standing::kLearner;
    }
    // A member that has lost its own disk knows only the first membership, which admits every disk.
    if (facts.told == Standing::kOtherDisk && !member->disk.is_set()) {
        return Standing::kOtherDisk;
    }
    return has_log ? Standing::kVoter : Standing::kCatchingUp;
}

void count_failures(MemberHealth& health, raft::MemberId own, const raft::Membership& membership,
    raft::Durability durability) {
    int sound = 0;
    int lost = 0;
    const auto count = [&](raft::MemberId id, Standing standing) {
        if (const raft::Member* member = membership.find(id); member != nullptr && member->is_voter) {
            sound += standing == Standing::kVoter ? 1 : 0;
            lost += standing == Standing::kOtherDisk ? 1 : 0;
        }
    };
    count(own, health.standing);
    for (const PeerHealth& peer : health.peers) {
        count(peer.id, peer.standing);
    }
    const auto voters = static_cast<int>(membership.voters());
    const auto quorum = static_cast<int>(membership.quorum());
    const int needed = durability == raft::Durability::kAll ? voters : quorum;
    // A leader has a quorum, even if some of its members are still catching up.
    const bool goes_on = health.has_leader && durability != raft::Durability::kAll;
    health.failures_bearable = goes_on ? std::max(sound - needed, 0) : sound - needed;
    health.voters = voters;
    health.is_in_memory = durability == raft::Durability::kMemory;
    health.needs_recovery = !health.has_leader && membership.names_disks() && voters - lost < quorum;
}

}  // namespace fulmar::cluster
