/// A member's log with its write-ahead ring, on a disk that lies, in a process that dies: commits, cuts,
/// purges, power cuts and starts, again and again, from one seed.
///
/// What must hold after each start: the log has all that it called durable; it holds the bytes that were
/// appended, and none that were cut; a sound log is never called damaged. If the disk has spoilt the ring,
/// the start may fail, or lose the last commit, but no other.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

enum class LogCount : std::uint8_t {
    kKill,
    kPowerCut,
    kStartInterrupted,
    kClosed,
    kDiskError,
    kCacheKept,  ///< a start follows a lost sync without a power cut
    kRingRefused,
    kRingCommit,
    kLongBatch,
    kPadding,
    kTruncated,
    kPurged,
    kReplayed,
    kSpoilt,
    kDamageFound,
    kWindow,  ///< a spoilt last commit was cut, as it may be
    kCount,
};
inline constexpr std::array<std::string_view, static_cast<std::size_t>(LogCount::kCount)> kLogCountNames{
    "kill", "power_cut", "start_interrupted", "closed", "disk_error", "cache_kept", "ring_refused",
    "ring_commit", "long_batch", "padding", "truncated", "purged", "replayed", "spoilt", "damage_found",
    "window"};

[[nodiscard]] RunResult run_log_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
