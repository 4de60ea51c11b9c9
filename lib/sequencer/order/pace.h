/// A measured rate of messages.
/// threads: plain values, with no shared state.
#pragma once

#include <algorithm>
#include <cstdint>

#include "fulmar/time.h"

namespace fulmar::sequencer {

struct Pace {
    std::int64_t messages = 1;  ///< at least 1
    Duration time{};

    /// How many messages pass in another time. The result is rounded, and lies between 1 and a billion.
    [[nodiscard]] std::int64_t within(Duration other) const {
        const double exact =
            static_cast<double>(messages) * static_cast<double>(other.ns) / static_cast<double>(time.ns + 1);
        return static_cast<std::int64_t>(std::clamp(exact + 0.5, 1.0, 1e9));
    }
    [[nodiscard]] Duration time_for(std::int64_t count) const { return time / messages * count; }
};

}  // namespace fulmar::sequencer
