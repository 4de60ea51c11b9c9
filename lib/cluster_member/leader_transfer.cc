#include "cluster_member/leader_transfer.h"

#include <algorithm>
#include <vector>

namespace fulmar::cluster {

void LeaderTransfer::if_apart() {
    if (!comparison_.is_apart() || node_.transfer_target() != raft::kNobody) {
        return;
    }
    std::vector<raft::MemberId> others;
    for (const raft::Member& member : node_.membership().members) {
        if (is_connected_peer(member.id) && comparison_.is_with_quorum(member.id)) {
            others.push_back(member.id);
        }
    }
    std::sort(others.begin(), others.end());
    const auto next = std::upper_bound(others.begin(), others.end(), asked_last_);
    if (!others.empty()) {
        asked_last_ = next == others.end() ? others.front() : *next;
        (void)node_.transfer(asked_last_);
    }
}

bool LeaderTransfer::to_another(const Seats& seats, Instant now) {
    if (node_.transfer_target() != raft::kNobody || now < ask_at_) {
        return node_.transfer_target() != raft::kNobody;
    }
    raft::MemberId best = raft::kNobody;
    for (const raft::Member& member : node_.membership().members) {
        if (member.is_voter && part_in(seats, member.id) == SeatPart::kVoter &&
            is_connected_peer(member.id) && !comparison_.is_apart(member.id) &&
            node_.acknowledged_by(member.id) > node_.acknowledged_by(best)) {
            best = member.id;
        }
    }
    ask_at_ = now + options_.election_timeout * 4;
    return node_.transfer(best).has_value();
}

void LeaderTransfer::begin_leaving(Instant now) {
    if (leave_by_) {
        return;
    }
    leave_by_ = now + options_.election_timeout * 2;
    for (const raft::Member& member : node_.membership().members) {
        if (is_connected_peer(member.id) && !comparison_.is_apart(member.id) && node_.transfer(member.id)) {
            break;
        }
    }
}

bool LeaderTransfer::leaves_now(Instant now) {
    if (!leave_by_ || has_left_) {
        return false;
    }
    const bool leads = node_.role() == raft::Role::kLeader && node_.membership().voters() > 1;
    has_left_ = !leads || now >= *leave_by_;
    return has_left_;
}

}  // namespace fulmar::cluster
