/// A sequencer under a saturating load, with the driver's default timers. In most worlds one party after
/// another stalls for less than the election timeout. In the others a member gets a new disk and a slow link.
///
/// What must hold: a stall delays answers by little more than its length, and causes no election. Only a
/// stalled follower leaves the live log, and it is back soon. A slow member gets its vote, and gateways are
/// slowed only if it needs that.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

inline constexpr auto kPausesCountNames = std::to_array<std::string_view>({"answered", "leader_stall",
    "follower_stall", "replica_stall", "gateway_stall", "left_behind", "member_replaced", "gateways_slowed"});

[[nodiscard]] RunResult run_pauses_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
