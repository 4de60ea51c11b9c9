/// A place is a point between two entries of the log: its position, and the index and time before it.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

namespace fulmar::sequencer {

struct Place {
    std::int64_t position = 0;  ///< where the next message of the log begins
    std::uint64_t index = 0;    ///< the last index before the place; 0 at the beginning of the order
    std::int64_t time_ns = 0;   ///< the time of that index

    bool operator==(const Place&) const = default;
};

}  // namespace fulmar::sequencer
