/// A sequencer with default settings whose work takes time: 10 us for each datagram of a member, 1 ns for
/// each byte that it copies or scans, and a drawn time for each handler. The seed chooses a scene of
/// overload, in turn, and
/// `--verbose` prints the scene's figures beside their bounds.
///
/// What must hold in every scene: a refused request is never executed, no request ends twice, no process
/// ends, only the scene causes elections, and no member's turn sends gateways more than 256 datagrams or 1
/// MiB.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

inline constexpr auto kOverloadCountNames =
    std::to_array<std::string_view>({"executed", "executed_late", "bounds_checked"});

[[nodiscard]] RunResult run_overload_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
