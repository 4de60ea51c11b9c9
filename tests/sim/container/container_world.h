/// Members whose service runs in a container (tests/container). Machines and containers die, links are cut,
/// containers are slow, and snapshots are taken and installed.
///
/// What must hold: the containers' hashes agree at each position. Each timer fires once, and each of the
/// service's messages arrives once and in order. A closed session stays closed, and a hung container loses
/// the lead. An empty snapshot costs no state, and slow disks elect a leader and keep it.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

inline constexpr auto kContainerCountNames = std::to_array<std::string_view>(
    {"answered", "closed_by_service", "member_killed", "all_killed", "container_killed", "container_slow",
        "container_doubled", "container_hung", "cut", "transfer", "lead_returned", "led_without_container",
        "snapshot_loaded", "snapshot_failed", "snapshot_too_long", "snapshot_installed", "burst",
        "egress_shared", "closed_before_leader", "snapshot_empty", "slow_disks"});

[[nodiscard]] RunResult run_container_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
