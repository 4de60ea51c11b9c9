#include "sequencer/leader/status/application_health.h"

#include <algorithm>

#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {
namespace {

/// Returns null unless the application sends snapshots to the members.
const ApplicationRetention* sending(const SourceState& source, const LogExtent& log) {
    const ApplicationRetention* found = log.retention == nullptr ? nullptr : log.retention->find(source.name);
    return found != nullptr && found->sends_snapshots ? found : nullptr;
}

}  // namespace

ApplicationHealth health_of(
    const SourceState& application, const OrderState& applied, const Leader& leader, const LogExtent& log) {
    ApplicationHealth health;
    const auto note_version = [&health](std::uint32_t version) {
        health.version_lowest = std::min(health.version_lowest.value_or(version), version);
        health.version_highest = std::max(health.version_highest.value_or(version), version);
    };
    for (const Writer& replica : application.writers) {
        const ReplicaReport* report = leader.reports().find(replica.session);
        if (application.dispute.find(replica.session) != nullptr) {
            ++health.diverged;
        } else if (report != nullptr && report->applied > 0) {
            ++health.live;
            const std::uint64_t lag = applied.index() - std::min(applied.index(), report->applied);
            health.lag = std::min(health.lag.value_or(lag), lag);
        }
        if (const auto version = leader.roster().version(replica.session)) {
            note_version(*version);
        }
    }
    for (const StandbyReport& standby : leader.roster().standbys()) {
        if (is_standby_of(application, standby)) {
            health.standbys += standby.applied > 0 ? 1 : 0;
            note_version(standby.version);
        }
    }
    if (const ReplicaSnapshot* snapshot = application.newest_snapshot()) {
        health.snapshot_age = nanoseconds(applied.time_ns() - snapshot->time_ns);
    }
    if (const ApplicationRetention* kept = sending(application, log);
        kept != nullptr && !kept->snapshots.empty()) {
        const Duration age = nanoseconds(applied.time_ns() - kept->snapshots.front().place.time_ns);
        health.snapshot_age = std::min(health.snapshot_age.value_or(age), age);
    }
    health.state = leader.admission().state_of(application, leader.reports());
    const bool is_needed =
        leader.admission().is_required(application) || leader.admission().is_addressed(application);
    health.is_awaited = (is_needed && health.state != ApplicationState::kRunning) ||
                        (leader.admission().cause() == LogPressure::kFull &&
                            leader.admission().awaited() == application.name);
    const bool is_live =
        health.state == ApplicationState::kRunning || health.state == ApplicationState::kBehind;
    if (is_live && leader.stalls().is_stalled(application.id)) {
        health.state = ApplicationState::kStalled;
    }
    return health;
}

bool is_standby_of(const SourceState& application, const StandbyReport& report) {
    return report.application == application.id &&
           std::ranges::find(application.writers, report.name, &Writer::replica) == application.writers.end();
}

InputState input_state(const Leader& leader, bool is_suspended) {
    if (is_suspended) {
        return InputState::kSuspended;
    }
    switch (leader.admission().verdict()) {
        case AdmissionControl::Verdict::kTake: break;
        case AdmissionControl::Verdict::kHold: return InputState::kHeld;
        case AdmissionControl::Verdict::kRefuse: return InputState::kRefused;
    }
    return InputState::kTaken;
}

std::optional<std::int64_t> needed_from(const SourceState& source, const LogExtent& log) {
    if (source.kind != SourceKind::kGroup || source.is_halted) {
        return std::nullopt;
    }
    if (const ApplicationRetention* kept = sending(source, log)) {
        return kept->starts_from;
    }
    const ReplicaSnapshot* snapshot = source.newest_snapshot();
    return snapshot == nullptr ? 0 : snapshot->position;
}

LogClaim log_claim(const SourceState& source, const LogExtent& log) {
    const std::optional<std::int64_t> from = needed_from(source, log);
    if (from && *from < log.begin) {
        return LogClaim::kLost;
    }
    return from == 0 && log.has_snapshot && sending(source, log) == nullptr ? LogClaim::kWholeLog
                                                                            : LogClaim::kNone;
}

}  // namespace fulmar::sequencer
