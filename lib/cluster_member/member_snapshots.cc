// What a member has to do with snapshots: most of it is in snapshot_keeper.h.
#include "cluster_member/member.h"

namespace fulmar::cluster {

int Member::poll_snapshots() {
    const int work = snapshots_.poll(now_, streams_.order());
    if (snapshots_.is_installing()) {
        (void)log_->poll(now_);
        check_errors();
    }
    return work;
}

void Member::ask_for_snapshot() {
    if (snapshots_.is_due() && appender_.append_action(ClusterAction::kSnapshot)) {
        snapshots_.on_asked();
    }
}

void Member::pause_catchup_without_room() {
    streams_.follower().set_paused(snapshots_.copy().is_full() || snapshots_.pauses_catchup());
}

void Member::on_action(ClusterAction action, std::int64_t position) {
    if (action == ClusterAction::kSnapshot) {
        snapshots_.on_action(position, external_ != nullptr ? external_->stores_snapshot() : std::nullopt);
        is_state_held_ = snapshots_.holds_state();
    }
}

void Member::on_catchup(raft::MemberId from, const sbe::Decoder<CatchupRefusal>& refusal) {
    if (from == node_.leader() && refusal.get<"term">() == node_.term()) {
        snapshots_.on_refusal(refusal.get<"position">());
    }
}

/// A state that has gone its own way is not to spread. Who has such a one himself needs another.
void Member::on_catchup(raft::MemberId from, const sbe::Decoder<SnapshotHeld>& held) {
    const bool may_be_left = marks_.awaits_takeover() && from != node_.leader();
    if (hears(from) && !may_be_left && (comparison_.is_apart() || !comparison_.is_apart(from))) {
        snapshots_.on_held(from, held.get<"position">());
    }
}

void Member::on_catchup(raft::MemberId from, const sbe::Decoder<SnapshotRequest>& request) {
    snapshots_.on_request(from, request.get<"sessionId">());
}

}  // namespace fulmar::cluster
