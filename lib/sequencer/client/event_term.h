/// Reads the leadership term of a log event without decoding the event. Every event has it at the same
/// offset.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/bytes.h"
#include "cluster/cluster_schema.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// A value that is no entry's term.
inline constexpr std::int64_t kNoTerm = INT64_MIN;
inline constexpr std::size_t kEventTermAt = sbe::header_length<Tick> + sbe::offset_of<Tick, "leadershipTerm">;

[[nodiscard]] inline bool is_event_of_term(std::span<const std::byte> message, std::int64_t term) {
    return message.size() >= kEventTermAt + sizeof(std::int64_t) &&
           base::load_le<std::int64_t>(message.data(), kEventTermAt) == term &&
           base::load_le<std::uint16_t>(message.data(), cluster::kSchemaIdAt) == SequencerSchema::kId;
}

/// Returns the event's term, or nothing if the message is not an event of the order.
[[nodiscard]] inline std::optional<std::int64_t> term_of_event(std::span<const std::byte> message) {
    if (message.size() < kEventTermAt + sizeof(std::int64_t) || !sbe::read_header<SequencerSchema>(message)) {
        return std::nullopt;
    }
    return base::load_le<std::int64_t>(message.data(), kEventTermAt);
}

}  // namespace fulmar::sequencer
