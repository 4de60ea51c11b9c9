// A follower's part in hand-overs and skips (lib/decisions/0070 and 0071).
#include <algorithm>

#include "sequencer/client/follower_core.h"

namespace fulmar {

sequencer::BuildReport Follower::Core::build_of(const Hosted& hosted) const {
    const sequencer::Replica& replica = *hosted.replica;
    return {.is_told = true,
        .versions = replica.versions(),
        .awaits_switch = options_.awaits_switch && !feed_,
        .lacks_snapshot = is_starting(hosted) && start_->is_waiting(),
        .is_optional = options_.is_optional,
        .threw_at = replica.thrown().index,
        .outputs_before = replica.thrown().outputs_before,
        .failed_hand_over = hosted.switching.failed_in,
        .failure = hosted.switching.failure};
}

Duration Follower::Core::attend_interval(const Hosted& hosted) const {
    if (hosted.registration.rules.hand_over() != nullptr) {
        return kHandOverAttendInterval;
    }
    return feed_ ? sequencer::kAttendInterval : kWaitingAttendInterval;
}

void Follower::Core::check_rules(Hosted& hosted) {
    const sequencer::Replica& replica = *hosted.replica;
    const sequencer::Rules& rules = hosted.registration.rules;
    if (!hosted.registration.active && options_.awaits_switch) {
        end({EndReason::kRefused,
            "'" + replica.group() +
                "' cannot await a switch, because the cluster is below level 3: raise it with `fulmar cluster upgrade`"});
    } else if (!hosted.registration.active && options_.is_optional &&
               !std::exchange(hosted.switching.has_told_level, true)) {
        report({ErrorCode::kGeneric,
            "'" + replica.group() +
                "' is not optional yet, because the cluster is below level 3: raise it with `fulmar cluster upgrade`"});
    } else if (feed_ && !options_.canary && !replica.hand_over() && rules.hands_over_to(replica.versions()) &&
               replica.rules_read() <= rules.hand_over()->logged_at + 1) {
        // One that has read a later change has a stale answer, and may just have taken over.
        end({EndReason::kMustRestart,
            "'" + replica.group() +
                "' is handed over to this version, which must begin empty for that; start this replica again at once"});
    } else if (hosted.unseen.has_switch_of(rules)) {
        end({EndReason::kMustRestart,
            "'" + replica.group() +
                "' has had a switch that the leader did not know at this replica's start; start it again"});
    }
}

void Follower::Core::on_waiting(Hosted& hosted) {
    wait_.reset();
    if (hosted.switching.awaited != start_->awaited()) {
        hosted.switching.awaited = start_->awaited();
        if (options_.on_progress) {
            options_.on_progress(
                "this replica of '" + hosted.replica->group() + "' waits for " + start_->awaited());
        }
    }
}

// ---- a replica that ends

bool Follower::Core::has_last_words(const Hosted& hosted) const {
    const bool has_failed_to_load = is_starting(hosted) && hosted.switching.failed_in != 0;
    return hosted.attendant != nullptr && hosted.registration.active &&
           (hosted.replica->thrown().index != 0 || has_failed_to_load);
}

void Follower::Core::say_last_words(Hosted& hosted, Instant now) {
    std::optional<Instant>& until = hosted.switching.last_words_until;
    if (!until || hosted.attendant->is_due(now)) {
        hosted.attendant->send(now, request_of(hosted));
    }
    until = until.value_or(now + kLastWordsTimeout);
    if (hosted.attendant->poll(now) || now >= *until) {
        hosted.attendant.reset();
    }
}

sequencer::Ending Follower::Core::ending_of(const Hosted& hosted) const {
    sequencer::Ending ending = *hosted.replica->error();
    if (ending.reason == EndReason::kApplicationFailed && hosted.registration.active && !options_.canary) {
        const auto [index, outputs_before] = hosted.replica->thrown();
        ending.message +=
            index == 0 || outputs_before == sequencer::kUnskippable
                ? "; this cannot be skipped, and needs a corrected build"
                : "; if all replicas do that, correct the build, or run `fulmar sequencer skip " +
                      hosted.replica->group() + " " + std::to_string(index) + "`";
    }
    return ending;
}

// ---- the snapshots of a hand-over

bool Follower::Core::owes_hand_over(const Hosted& hosted) const {
    const std::optional<sequencer::RuleChange>& open = hosted.replica->hand_over();
    if (!open || open->position == hosted.switching.taken_for || !uses_members(hosted) ||
        !hosted.replica->may_write() || !open->hands_over_at({host_.position(), host_.index(), 0})) {
        return false;
    }
    return !is_hand_over_served(hosted, *open);
}

bool Follower::Core::is_hand_over_served(const Hosted& hosted, const sequencer::RuleChange& open) {
    const auto ends_it = [&](const sequencer::RuleChange& each) {
        return each.position == open.position && each.kind != sequencer::ChangeKind::kBegun;
    };
    const auto is_its = [&](const sequencer::KeptSnapshot& each) {
        return each.version == hosted.replica->version() && open.hands_over_at(each.place);
    };
    return std::ranges::any_of(hosted.registration.rules.changes(), ends_it) ||
           std::ranges::any_of(hosted.registration.kept, is_its);
}

void Follower::Core::begin_hand_over(Hosted& hosted) {
    hosted.switching.taken_for = hosted.replica->hand_over()->position;
    hosted.switching.upload.reset();
    if (const Status woken = host_.wake(); !woken) {
        return end({EndReason::kOtherHistory, woken.error()});
    }
    if (auto file = snapshots_->create()) {
        taking_.emplace(Taking{{&hosted, 1}, false, *std::move(file), snapshot_of(hosted), true});
    } else {
        report(file.error());
        fail_hand_over(hosted, file.error());
    }
}

void Follower::Core::fail_hand_over(Hosted& hosted, const Error& why) {
    // The leader's line names the place, and has little room. The cause stands at the end.
    const std::size_t cut = why.message.size() - std::min(why.message.size(), sequencer::kSnapshotReasonMax);
    hosted.switching.failed_in = hosted.replica->hand_over()->position;
    hosted.switching.failure = why.message.substr(cut);
    if (hosted.attendant != nullptr) {
        hosted.attendant->hurry();
    }
}

int Follower::Core::step_hand_over(Hosted& hosted, Instant now) {
    std::unique_ptr<sequencer::SnapshotUpload>& upload = hosted.switching.upload;
    const std::optional<sequencer::RuleChange>& open = hosted.replica->hand_over();
    if (upload == nullptr || !open || open->position != hosted.switching.taken_for ||
        is_hand_over_served(hosted, *open)) {
        upload.reset();
        return 0;
    }
    const int work = now < hosted.switching.upload_at ? 0 : upload->poll(now);
    if (const auto& result = upload->result()) {
        if (!*result) {
            fail_hand_over(hosted, result->error());
        }
        upload.reset();
    }
    return work;
}

}  // namespace fulmar
