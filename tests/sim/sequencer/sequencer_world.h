/// A sequencer in the virtual world: the whole cluster of the cluster's profile with all that befalls it, and
/// on it gateways and the replicas of an application, which die, stand still and come back. In some worlds
/// replicas compute something else than others, and an operator decides.
///
/// What must hold: all that holds of the cluster; sequencer_oracle.h of what anybody is told; in the end all
/// that was sent is in the log, and answered. threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "tests/sim/cluster_world.h"

namespace fulmar::sim {

enum class SequencerCount : std::uint8_t {
    kInput,
    kAnswer,
    kPublished,
    kTimer,
    kRefused,
    kOpened,
    kGone,
    kTick,
    kGatewayKilled,
    kGatewayDoubled,
    kReplicaKilled,
    kReplicaClosed,
    kObserverKilled,
    kLagged,
    kSnapshotLoaded,
    kReplay,
    kLeftBehind,
    kPromoted,
    kAskedSnapshot,
    kDiverged,
    kHeld,
    kContinued,
    kTrueTime,
    kCanaryOutput,
    kSwitchedInPlace,
    kHandedOver,
    kHandOverCancelled,
    kSkipped,
    kReadAhead,
    kTailCut,
    kCount,
};
inline constexpr std::size_t kSequencerCounts = static_cast<std::size_t>(SequencerCount::kCount);
inline constexpr std::array<std::string_view, kSequencerCounts> kSequencerCountNames{"input", "answer",
    "published", "timer_fired", "refused", "source_opened", "source_gone", "tick", "gateway_killed",
    "gateway_doubled", "replica_killed", "replica_closed", "observer_killed", "lagged",
    "replica_snapshot_loaded", "feed_replay", "feed_left_behind", "promoted", "asked_snapshot",
    "replica_diverged", "application_held", "application_continued", "true_time", "canary_output",
    "switched_in_place", "handed_over", "hand_over_cancelled", "skipped", "read_ahead", "tail_cut"};

struct SequencerWorldResult {
    ClusterWorldResult cluster;
    std::array<std::uint64_t, kSequencerCounts> counts{};
};

[[nodiscard]] SequencerWorldResult run_sequencer_world(
    std::uint64_t seed, bool verbose, SealedCounts* sealed);

}  // namespace fulmar::sim
