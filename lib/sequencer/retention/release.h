/// Decides how much of the log may be purged, and when gateways must wait.
/// threads: pure functions.
/// units: bytes
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "sequencer/retention/holders.h"

namespace fulmar::sequencer {

struct ReleasePlan {
    std::int64_t release = 0;   ///< The log before this position may be purged.
    bool is_shortened = false;  ///< This keeps less log than `retention` asks for.
    /// The lowest position that a claim still covers, or INT64_MAX.
    std::int64_t claimed_from = INT64_MAX;
    /// When the log reaches this position, the application `filled_by` has used up the limit.
    std::int64_t full_at = INT64_MAX;
    std::string filled_by{};
};

/// recent_from: the log from this position on is younger than `retention`.
[[nodiscard]] ReleasePlan plan_release(
    std::span<const Claim> claims, std::int64_t end, std::int64_t recent_from, const LogLimits& limits);

}  // namespace fulmar::sequencer
