/// Steps that several tests of a StreamPair share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "stream_pair.h"

namespace fulmar::test {

/// Returns a message whose bytes depend on its sequence number.
inline std::vector<std::byte> message(std::uint64_t sequence, std::size_t length) {
    std::vector<std::byte> bytes(length);
    for (std::size_t i = 0; i < length; ++i) {
        bytes[i] = static_cast<std::byte>((sequence * 31 + i) & 0xFF);
    }
    return bytes;
}

/// Passes the receiver's pending frames to the publication, which may then send.
inline void connect(StreamPair& pair) {
    for (const auto& datagram : pair.receiver_out()) {
        pair.to_publication(datagram);
    }
    pair.publication->update_publisher_limit();
}

}  // namespace fulmar::test
