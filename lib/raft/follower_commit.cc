// Among three voters, the leader and one follower are a quorum. The leader says how far it pledges its
// own log, and a follower that holds as much commits without waiting for a notice (lib/decisions/0060).
#include <algorithm>

#include "base/plant.h"
#include "raft/node.h"

namespace fulmar::raft {

/// Returns whether this member and any other voter are a quorum, by a membership that is committed.
bool Node::is_one_of_three() const {
    const Membership& members = membership();
    const bool are_three =
        members.voters() == 3 || (FULMAR_PLANTED(kTwoOfFiveCommit) && members.voters() > 3);
    const bool is_quorum_enough = options_.durability != Durability::kAll || FULMAR_PLANTED(kTwoOfAllCommit);
    return are_three && is_quorum_enough && membership_position() <= commit_ && members.names_disks() &&
           counts();
}

// ---- the leader

std::int64_t Node::pledgeable() const {
    if (!may_pledge_ || !leads_ || commit_ <= base_ || !is_one_of_three()) {
        return 0;
    }
    if (options_.durability == Durability::kMemory) {
        return kAllSent;
    }
    return FULMAR_PLANTED(kPledgedBeforeSync) ? log_end_ : durable_;
}

std::int64_t Node::pledge() {
    const std::int64_t position = pledgeable();
    pledged_ = std::max(pledged_, position);
    owes_tail_ = owes_tail_ || (position == kAllSent && !FULMAR_PLANTED(kTailNotRecorded));
    // A learner never commits by itself.
    const bool are_all_voters = position > 0 && membership().members.size() == 3;
    all_commit_by_ = are_all_voters ? membership_position() : -1;
    return position;
}

bool Node::is_notice_due() const {
    if (commit_ > commit_told_ && (commit_ > pledged_ || all_commit_by_ != membership_position())) {
        return true;
    }
    return may_pledge_ && durable_ > std::max(pledged_, commit_told_) && pledgeable() > pledged_;
}

/// A follower may have committed more than its leader knows, and a client may have seen that.
std::int64_t Node::committed_at_most(std::int64_t published) const {
    const std::int64_t by_followers = std::min(pledged_, std::max(published, log_end_));
    return FULMAR_PLANTED(kReadBehindFollower) ? commit_ : std::max(commit_, by_followers);
}

// ---- a follower

void Node::commit_with_leader() {
    const std::int64_t position = std::min(own_position(), leader_pledged_);
    // This counts as an acknowledgement, which also waits for the term to be stored.
    if (position > commit_ && state_durable_ >= state_number_ && missing_until_ == 0 &&
        terms_.last_term() == state_.term && is_one_of_three() &&
        membership().is_voter(leader_, leader_disk_)) {
        commit_ = position;
    }
}

}  // namespace fulmar::raft
