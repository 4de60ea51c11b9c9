/// Encodes a message that is not on the hot path into a vector of its own.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <vector>

#include "base/assert.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::sequencer {

/// Returns the encoded message. `variable_length` must be the exact length of the groups and data that
/// `fill(encoder)` adds.
template <class M, class Fill>
[[nodiscard]] std::vector<std::byte> encoded(std::size_t variable_length, Fill&& fill) {
    std::vector<std::byte> message(sbe::encoded_length<M> + variable_length);
    sbe::Encoder<M> encoder(message);
    fill(encoder);
    const auto bytes = encoder.finish();
    FULMAR_ASSERT(bytes && bytes->size() == message.size(), "a message has the length of its parts");
    return message;
}

}  // namespace fulmar::sequencer
