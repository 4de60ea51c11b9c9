#include "sequencer/retention/snapshot_asks.h"

#include <algorithm>
#include <tuple>

#include "base/backoff.h"
#include "base/plant.h"
#include "base/printable.h"
#include "sequencer/retention/accepted_starts.h"
#include "sequencer/retention/doubts.h"
#include "sequencer/retention/starts.h"

namespace fulmar::sequencer {
namespace {

/// A replica is spared for this long after a failure.
constexpr base::Backoff kFailureBackoff(milliseconds(500), seconds(32));
constexpr base::Backoff kStubBackoff(seconds(30), seconds(600));
/// Only a replica that was heard this recently is asked.
constexpr Duration kFreshMax = seconds(1);
/// A replica must confirm an ask within this time.
constexpr Duration kBeginTimeout = seconds(10);
/// One call of take_snapshot may silence a writer. Asking the next one meanwhile would stop the application.
constexpr Duration kWriterSilenceMax = seconds(10);
/// A snapshot keeps the other replicas from being asked for this long, and for the shorter time if the log is
/// filling up.
constexpr Duration kTakingTimeout = seconds(600);
constexpr Duration kUrgentTimeout = seconds(60);

const Writer* writer_of(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::string_view replica) {
    const SourceState* source = inputs.source_of(application);
    if (source == nullptr) {
        return nullptr;
    }
    const auto found = std::ranges::find(source->writers, replica, &Writer::replica);
    return found == source->writers.end() ? nullptr : &*found;
}

/// Returns the log that a replica of this version would replay, or INT64_MAX if it needs a snapshot at once.
std::int64_t backlog_of(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version) {
    const LastSnapshots last = last_snapshots(inputs, application, version);
    const std::int64_t start = last.newest.value_or(application.first.position);
    const bool has_lost_newer = std::ranges::any_of(application.snapshots, [&](const KeptSnapshot& each) {
        return each.version == version && each.place.position > start && inputs.is_lost(each);
    });
    return start < inputs.safe_from() || has_lost_newer || is_disputed_twice(application, start)
               ? INT64_MAX
               : inputs.end - start;
}

/// A replica that a switch or a throw has ended still seems present for a while.
bool is_current(const ClaimedApplication& application, const RegisteredReplica& replica) {
    return replica.said.build.threw_at == 0 &&
           (application.rules.last_switch() == nullptr || application.rules.active() == replica.said.version);
}

/// Whether the replica may still finish the snapshot that it takes or was asked for.
bool is_awaited(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica) {
    const bool is_urgent = backlog_of(inputs, application, replica.said.version) >= inputs.limits.claims / 2;
    if (replica.said.is_taking &&
        inputs.now - replica.taking_since > (is_urgent ? kUrgentTimeout : kTakingTimeout)) {
        return false;
    }
    const bool is_connected = writer_of(inputs, application, replica.said.replica) != nullptr &&
                              inputs.replicas.find(application.id, replica.said.replica) == &replica;
    return replica.is_present(inputs.now) ||
           (is_connected && !is_urgent && inputs.now - replica.heard <= kWriterSilenceMax);
}

bool seems_stub(const ClaimedApplication& application, const RegisteredReplica& replica) {
    const VersionUse* use = application.find_version(replica.said.version);
    return use != nullptr && !use->unusable.empty();
}

bool is_snapshot_due(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica) {
    const std::int64_t interval = inputs.limits.applications_interval();
    if (inputs.now >= replica.spared_until) {
        // A replica that has yielded over a difference may have loaded the doubted snapshot.
        const bool replaces_doubted =
            !replica.said.build.is_overruled && doubted_start(inputs, application, replica.said.version);
        return seems_stub(application, replica) || replaces_doubted ||
               backlog_of(inputs, application, replica.said.version) >= interval;
    }
    // The log may reach the limit long before a stub's pause is over.
    return replica.stub_at &&
           (inputs.end - *replica.stub_at >= interval || has_last_chance(inputs, application, replica));
}

/// A replica that checks is asked after a failure, which ends the alarm if its build is corrected. It is also
/// asked if it tells of a failure that this leader has not seen, such as one of its folder's snapshots.
bool is_retry_due(const RetentionInputs& inputs, const RegisteredReplica& replica, bool has_last_failed) {
    return replica.said.build.checks_snapshots && inputs.now >= replica.spared_until &&
           (has_last_failed || (!replica.said.failure.empty() && replica.failures == 0));
}

}  // namespace

bool has_last_chance(
    const RetentionInputs& inputs, const ClaimedApplication& application, const RegisteredReplica& replica) {
    if (!seems_stub(application, replica) || replica.said.from_start) {
        return false;
    }
    const std::int64_t start = start_of(inputs, application, replica.said.version);
    return start >= inputs.safe_from() && inputs.end - start >= inputs.limits.claims &&
           replica.stub_at.value_or(start) - start < inputs.limits.claims;
}

bool has_diverged(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::string_view replica) {
    const RegisteredReplica* known = inputs.replicas.find(application.id, replica);
    const Writer* writer = writer_of(inputs, application, replica);
    const bool is_logged =
        writer != nullptr && inputs.source_of(application)->dispute.find(writer->session) != nullptr;
    return (is_logged || (known != nullptr && known->said.diverged_at != 0)) &&
           !FULMAR_PLANTED(kDivergedKept);
}

bool is_outranked(const RetentionInputs& inputs, const ReplicaHeartbeat& replica) {
    return replica.build.is_overruled &&
           std::ranges::any_of(inputs.replicas.of(replica.application), [&](const RegisteredReplica& each) {
               return each.is_sound(inputs.now) && !each.said.build.is_overruled && !each.said.build.parked &&
                      each.said.version == replica.version && each.failures == 0;
           });
}

void SnapshotAsks::update(const RetentionInputs& inputs, const ClaimedApplication& application) {
    State& state = states_[application.id];
    if ((state.ask && !settle(inputs, application, state)) || inputs.is_disputed(application) ||
        application.rules.hand_over() != nullptr) {
        return;
    }
    if (RegisteredReplica* replica = choose(inputs, application)) {
        replica->is_wanted = false;
        if (seems_stub(application, *replica)) {
            state.failure.clear();  // A stub has an alarm of its own, which a snapshot ends.
        }
        state.ask = {++last_number_, inputs.order.index(), replica->said.instance, inputs.now};
    }
}

bool SnapshotAsks::settle(
    const RetentionInputs& inputs, const ClaimedApplication& application, State& state) {
    RegisteredReplica* replica = replicas_.find(application.id, state.ask->instance);
    if (replica == nullptr) {
        state.ask.reset();
        return true;
    }
    const bool is_finished = replica->said.finished_ask == state.ask->number;
    std::string failure;
    if (is_finished) {
        failure = base::printable(replica->said.failure);
    } else if (inputs.is_disputed(application)) {
        failure = "the replicas differ";
    } else if (has_diverged(inputs, application, replica->said.replica)) {
        failure = "it has diverged, so start it again";
    } else if (!is_awaited(inputs, application, *replica) ||
               (!replica->said.is_taking && inputs.now - state.ask->since > kBeginTimeout)) {
        failure =
            replica->is_present(inputs.now)
                ? "it takes too long"
                : "it has been silent for seconds, so see whether it is cut off, or whether state_hash or one call of take_snapshot takes too long";
    } else {
        return false;
    }
    replica->last_ask = state.ask->number;
    replica->failures = failure.empty() ? 0 : replica->failures + 1;
    replica->spared_until = {};
    replica->stub_at.reset();
    if (!failure.empty()) {
        const bool is_stub = is_finished && replica->said.is_stub &&
                             !last_snapshots(inputs, application, replica->said.version).newest;
        replica->spared_until =
            inputs.now + (is_stub ? kStubBackoff : kFailureBackoff).wait_after(replica->failures - 1);
        replica->stub_at = is_stub ? std::optional(inputs.end) : std::nullopt;
    }
    // A replica that has left or has diverged has alarms of its own.
    if (is_finished) {
        state.failure =
            failure.empty() ? "" : "replica '" + base::printable(replica->said.replica) + "': " + failure;
    }
    replica->last_failure = std::move(failure);
    state.ask.reset();
    return true;
}

RegisteredReplica* SnapshotAsks::choose(
    const RetentionInputs& inputs, const ClaimedApplication& application) {
    RegisteredReplica* best = nullptr;
    const auto rank = [](const RegisteredReplica& replica) {
        return std::tuple(!replica.is_wanted, replica.failures, replica.said.role == ReplicaRole::kWriter,
            replica.last_ask);
    };
    for (RegisteredReplica& replica : replicas_.of(application.id)) {
        // A former leader may have asked it, or it takes a snapshot for its folder.
        const bool pauses =
            replica.said.role == ReplicaRole::kWriter ? replica.is_pausing() : replica.said.is_taking;
        if (pauses && is_awaited(inputs, application, replica)) {
            return nullptr;
        }
        const bool is_able = is_current(application, replica) && inputs.now - replica.heard <= kFreshMax &&
                             !replica.said.from_start && !replica.said.is_taking &&
                             replica.said.build.tied_at == 0 && !is_outranked(inputs, replica.said) &&
                             !has_diverged(inputs, application, replica.said.replica);
        const bool is_due =
            replica.said.is_live && (is_snapshot_due(inputs, application, replica) ||
                                        is_retry_due(inputs, replica, !failure_of(application.id).empty()));
        if (is_able && (replica.is_wanted || is_due) && (best == nullptr || rank(replica) < rank(*best))) {
            best = &replica;
        }
    }
    return best;
}

void SnapshotAsks::keep(const Claims& claims) {
    std::erase_if(states_, [&claims](const auto& each) { return claims.find(each.first) == nullptr; });
}

const SnapshotAsks::Ask* SnapshotAsks::ask_of(ApplicationId application) const {
    const auto found = states_.find(application);
    if (found == states_.end()) {
        return nullptr;
    }
    const std::optional<Ask>& ask = found->second.ask;
    return ask ? &*ask : nullptr;
}

std::string_view SnapshotAsks::failure_of(ApplicationId application) const {
    const auto found = states_.find(application);
    return found == states_.end() ? std::string_view() : found->second.failure;
}

}  // namespace fulmar::sequencer
