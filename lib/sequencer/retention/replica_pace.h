/// Watches how long an application would be silent if a replica failed (lib/decisions/0164). Another replica
/// must first catch up if it is slower. One that restarts must repeat its work since its newest snapshot, so
/// the leader asks for quick-start snapshots, which go only into that replica's folder.
/// threads: the member's thread. `all` are the replicas of one application.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "health/trouble.h"
#include "sequencer/retention/registered_replicas.h"

namespace fulmar::sequencer {

/// Call this after each heartbeat of `replica`, which is one of `all`.
void measure_lag(std::span<const RegisteredReplica> all, RegisteredReplica& replica, std::uint64_t last_index,
    Instant now);
/// Whether the replica has been seconds behind the quickest one for some time.
[[nodiscard]] bool stays_behind(const RegisteredReplica& replica, Instant now);

/// Whether the replica should take a quick-start snapshot now. A writer does so only while another one
/// answers in its place. `recovery_time` is LeaderOptions::recovery_time.
[[nodiscard]] bool is_quick_snapshot_due(std::span<const RegisteredReplica> all,
    const RegisteredReplica& replica, std::optional<Duration> recovery_time, Instant now);

/// Its pointers are valid until the replicas change.
struct ApplicationPace {
    /// How long its slowest writer or standby would need after a restart. It is empty if none tells that.
    std::optional<Duration> recovery{};
    const RegisteredReplica* recovers_slowly = nullptr;   ///< that replica, if the time is too long
    const RegisteredReplica* behind = nullptr;            ///< the one that stays furthest behind
    const RegisteredReplica* diverged_standby = nullptr;  ///< It cannot take a writer's place at all.
    bool asks_snapshots = true;

    [[nodiscard]] health::Troubles troubles(const std::string& application) const;
};
[[nodiscard]] ApplicationPace pace_of(
    std::span<const RegisteredReplica> all, std::optional<Duration> recovery_time, Instant now);

}  // namespace fulmar::sequencer
