#include "sequencer/retention/replica_pace.h"

#include <algorithm>

#include "base/printable.h"
#include "base/units.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kReplicaLagMax = seconds(2);
/// A snapshot or a start puts a replica behind for a while.
constexpr Duration kLiveLagLasts = seconds(5);
constexpr Duration kStartLagLasts = seconds(60);
/// A recovery is too long from this multiple of the setting on.
constexpr std::int64_t kSlowRecoveryFactor = 6;
constexpr Duration kUsualRecoveryTime = seconds(10);

/// Observers answer nobody, and the other replicas have troubles of their own.
bool could_answer(const RegisteredReplica& replica, Instant now) {
    const ReplicaHeartbeat& said = replica.said;
    return replica.is_present(now) && said.role != ReplicaRole::kObserver && said.diverged_at == 0 &&
           !said.build.parked && said.build.threw_at == 0;
}

}  // namespace

void measure_lag(std::span<const RegisteredReplica> all, RegisteredReplica& replica, std::uint64_t last_index,
    Instant now) {
    // One that is far behind must reach the log's end, since the quickest one may fail meanwhile.
    std::uint64_t quickest = replica.lag.long_since != Instant::never() ? last_index : 0;
    for (const RegisteredReplica& each : all) {
        quickest = could_answer(each, now) ? std::max(quickest, each.said.applied) : quickest;
    }
    ReplicaLag& lag = replica.lag;
    if (replica.said.applied >= quickest) {
        lag = {.target_at = now};
    } else if (replica.said.applied >= lag.target) {
        lag = {quickest, now, lag.target_at == Instant{} ? Duration{} : now - lag.target_at, lag.long_since};
    } else {
        lag.time = std::max(lag.time, now - lag.target_at);
    }
    lag.long_since = lag.time > kReplicaLagMax ? earlier(lag.long_since, now) : Instant::never();
}

bool stays_behind(const RegisteredReplica& replica, Instant now) {
    return replica.lag.long_since != Instant::never() && could_answer(replica, now) &&
           now - replica.lag.long_since >= (replica.said.is_live ? kLiveLagLasts : kStartLagLasts);
}

bool is_quick_snapshot_due(std::span<const RegisteredReplica> all, const RegisteredReplica& replica,
    std::optional<Duration> recovery_time, Instant now) {
    const ReplicaHeartbeat& said = replica.said;
    if (recovery_time.value_or(Duration{}) == Duration{} || !said.restart ||
        said.restart->work < recovery_time || said.restart->quick != QuickSnapshots::kAble ||
        !replica.is_sound(now) || said.build.tied_at != 0) {
        return false;
    }
    const auto answers_meanwhile = [&](const RegisteredReplica& other) {
        return other.said.role == ReplicaRole::kWriter && other.said.replica != said.replica &&
               could_answer(other, now) && other.said.is_live &&
               now - other.heard <= kHeartbeatInterval * 2 && !other.is_pausing() &&
               other.lag.time <= kHeartbeatInterval * 2;
    };
    return said.role != ReplicaRole::kWriter || std::ranges::any_of(all, answers_meanwhile);
}

ApplicationPace pace_of(
    std::span<const RegisteredReplica> all, std::optional<Duration> recovery_time, Instant now) {
    ApplicationPace pace;
    Duration longest = recovery_time.value_or(kUsualRecoveryTime) * kSlowRecoveryFactor;
    pace.asks_snapshots = recovery_time.has_value();
    for (const RegisteredReplica& each : all) {
        if (stays_behind(each, now) && (pace.behind == nullptr || each.lag.time > pace.behind->lag.time)) {
            pace.behind = &each;
        }
        const bool is_standby = each.said.role == ReplicaRole::kStandby && each.is_present(now);
        pace.diverged_standby = is_standby && each.said.diverged_at != 0 ? &each : pace.diverged_standby;
        const std::optional<RestartReport>& restart = each.said.restart;
        if (!restart || !could_answer(each, now)) {
            continue;
        }
        pace.recovery = std::max(pace.recovery.value_or(Duration{}), restart->work + restart->pause);
        // A replica with --from-start has chosen its long start.
        if (recovery_time != Duration{} && !each.said.from_start && restart->work > longest) {
            longest = restart->work;
            pace.recovers_slowly = &each;
        }
    }
    return pace;
}

health::Troubles ApplicationPace::troubles(const std::string& application) const {
    health::Troubles found;
    if (behind != nullptr) {
        found.push_back(health::Trouble{health::Kind::kReplicaBehind, application}
                            .with("replica", base::printable(behind->said.replica))
                            .with("time", base::duration_text(behind->lag.time)));
    }
    if (diverged_standby != nullptr) {
        found.push_back(health::Trouble{health::Kind::kDiverged, application}
                            .with("replica", base::printable(diverged_standby->said.replica))
                            .with("index", diverged_standby->said.diverged_at));
    }
    if (recovers_slowly != nullptr) {
        const RestartReport restart = recovers_slowly->said.restart.value_or(RestartReport{});
        found.push_back(health::Trouble{health::Kind::kSlowRecovery, application}
                            .with("replica", base::printable(recovers_slowly->said.replica))
                            .with("time", base::duration_text(restart.work + restart.pause))
                            .when("unset", !asks_snapshots)
                            .when("no_folder", restart.quick == QuickSnapshots::kNoFolder)
                            .when("doubted", restart.quick == QuickSnapshots::kDoubted)
                            .when("alone", restart.quick == QuickSnapshots::kAble));
    }
    return found;
}

}  // namespace fulmar::sequencer
