/// The state of the tests' service, which tests/interop/programs/Tally.java has too. Each request is echoed,
/// sets a timer, and sends a message to the service itself. A hash covers all times and positions.
#pragma once

#include <cstdint>
#include <set>

namespace fulmar::container {

struct Tally {
    std::int64_t position = 0;
    std::uint64_t hash = 0;
    std::int64_t requests = 0;
    std::int64_t messages = 0;
    /// Only the stand-in has this timer, which it sets again and again. It is 0 while none is set.
    std::int64_t heartbeat_at = 0;
    std::set<std::int64_t> timers;  ///< those that have not fired
    std::set<std::int64_t> sessions;

    [[nodiscard]] bool is_settled() const {
        return messages == requests && timers.empty() && heartbeat_at == 0;
    }
    bool operator==(const Tally&) const = default;
};

}  // namespace fulmar::container
