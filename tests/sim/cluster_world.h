/// A whole cluster in the virtual world: members with their drivers, disks and services, and clients of its
/// key-value service. Machines die with and without power cuts and stand still, links lose, delay and part,
/// disks are slow and fail, an operator changes the members; then all is well, and everything has to come
/// right.
///
/// What must hold: cluster_oracle.h at each turn; the history of all clients is linearizable; in the end all
/// members have the same state, and clients are answered. threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "tests/sim/sealed/sealed_counts.h"

namespace fulmar::sim {

enum class ClusterCount : std::uint8_t {
    kTerm,
    kCommitted,
    kAnswered,
    kUnknown,
    kSession,
    kKill,
    kPowerCut,
    kTornPowerCut,
    kLeaderKilled,
    kAllKilled,
    kEndedByItself,
    kStall,
    kParted,
    kOneWay,
    kSplit,
    kLost,
    kCatchup,
    kDiskLost,
    kAllDisksLost,
    kSnapshot,
    kInstalled,
    kMembersChanged,
    kStoppedByPort,
    kLeftBehind,
    kCount,
};
inline constexpr std::size_t kClusterCounts = static_cast<std::size_t>(ClusterCount::kCount);
inline constexpr std::array<std::string_view, kClusterCounts> kClusterCountNames{"term", "committed_bytes",
    "answered", "unknown_outcome", "session", "kill", "power_cut", "torn_power_cut", "leader_killed",
    "all_killed", "ended_by_itself", "stall", "parted", "parted_one_way", "split", "packets_lost", "catch_up",
    "disk_lost", "all_disks_lost", "snapshot", "snapshot_installed", "members_changed", "stopped_by_port",
    "left_behind"};

struct ClusterWorldResult {
    std::uint64_t hash = 0;
    std::uint64_t steps = 0;
    std::array<std::uint64_t, kClusterCounts> counts{};
    std::string failure;  ///< empty: passed
};

/// sealed: null: its packets are plain.
[[nodiscard]] ClusterWorldResult run_cluster_world(std::uint64_t seed, bool verbose, SealedCounts* sealed);

}  // namespace fulmar::sim
