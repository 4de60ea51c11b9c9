/// Keeps a stream of the log's messages at the log's own positions. Its channel has log_shape().
/// threads: the publication's.
#pragma once

#include <algorithm>
#include <cstdint>

#include "fulmar/exclusive_publication.h"
#include "wire/frame.h"

namespace fulmar::cluster {

/// The room that a message takes in the log, including its frame headers.
[[nodiscard]] inline std::int64_t length_in_log(std::int64_t length, std::int64_t mtu) {
    const std::int64_t payload_max = mtu - wire::kDataHeaderLength;
    const std::int64_t rest = length % payload_max;
    const bool has_rest = rest > 0 || length == 0;
    return length / payload_max * mtu +
           (has_rest ? wire::align_frame(static_cast<std::int32_t>(rest) + wire::kDataHeaderLength) : 0);
}

/// The log has padding at the ends of terms, and also wherever a leader's stream ended. Returns false if the
/// stream is back-pressured, or is beyond `position`.
[[nodiscard]] inline bool pad_until(ExclusivePublication& stream, std::int64_t position) {
    for (std::int64_t from = stream.position(); from != position; from = stream.position()) {
        const std::int64_t term_rest = stream.term_length() - from % stream.term_length();
        const std::int64_t length =
            std::min({position - from, term_rest, std::int64_t{stream.max_message_length()}});
        if (length < wire::kDataHeaderLength ||
            !stream.append_padding(static_cast<std::int32_t>(length) - wire::kDataHeaderLength).is_ok()) {
            return false;
        }
    }
    return true;
}

}  // namespace fulmar::cluster
