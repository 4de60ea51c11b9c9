/// A link passes packets at its rate, and drops those for which its queue has no room.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "fulmar/time.h"

namespace fulmar::sim {

struct Bottleneck {
    /// Ethernet, IPv4 and UDP.  units: bytes
    static constexpr std::int64_t kHeaders = 42;

    std::int64_t bytes_per_s = 0;  ///< 0: any rate
    std::int64_t queue = 0;        ///< units: bytes
    Instant busy_until{};

    /// Returns when the packet has passed, or nothing if it is dropped.
    [[nodiscard]] std::optional<Instant> pass(Instant now, std::int64_t payload) {
        if (bytes_per_s == 0) {
            return now;
        }
        const Instant passed = std::max(now, busy_until) + seconds(payload + kHeaders) / bytes_per_s;
        if (passed - now > seconds(queue) / bytes_per_s) {
            return std::nullopt;
        }
        busy_until = passed;
        return passed;
    }
};

}  // namespace fulmar::sim
