/// What publications have taken from their producers, and have not delivered yet.
/// threads: values.
#pragma once

#include <cstdint>

namespace fulmar::transport {

struct Backlog {
    std::int64_t bytes = 0;   ///< with frame headers and padding
    bool is_awaited = false;  ///< A receiver is there to take some of it, or to hear of the end.
    /// The part of `bytes` whose publications have neither a client nor a receiver.
    std::int64_t abandoned = 0;

    Backlog& operator+=(const Backlog& other) {
        bytes += other.bytes;
        abandoned += other.abandoned;
        is_awaited = is_awaited || other.is_awaited;
        return *this;
    }
};

}  // namespace fulmar::transport
