/// A sequencer with 2,000 gateways and default limits. Ten are busy, a hundred share a name, and the others
/// have names of their own. The leader dies, and later all members restart.
///
/// What must hold: inbox_stage.h. Sharers that open together take one session each, and the lowest names. The
/// load sends idle gateways no more bytes than they get at rest. An election makes none of them fetch. All
/// stay connected, and each is answered after the election and after the restart.
///
/// The small world has 130 gateways and a lower limit of sessions. In the end it opens more, until one gets a
/// quick refusal that names the limit.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

/// The bytes are those that one idle gateway gets in a second.
inline constexpr auto kGatewaysCountNames = std::to_array<std::string_view>(
    {"gateways", "sharer_sessions", "idle_bytes_at_rest", "idle_bytes_under_load", "messages_under_load"});

[[nodiscard]] RunResult run_gateways_world(std::uint64_t seed, bool verbose);
[[nodiscard]] RunResult run_small_gateways_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
