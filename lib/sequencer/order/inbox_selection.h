/// Says which parts of the log belong to a gateway's inbox (lib/decisions/0137):
///
/// - its own batches and their refusals;
/// - what applications send to it, and the refusal of an answer to it that was too long;
/// - what applications publish, if the gateway wants that;
/// - the Gone events of its name, and the Opened events by which other gateways take that name.
///
/// threads: pure functions.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/bytes.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/inbox_queue.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Consecutive messages of a batch that have the same recipient.
struct MessageRun {
    SourceId to = kEverybody;
    std::uint16_t first = 0;  ///< how many of the batch's messages precede them
    std::uint16_t count = 0;
    std::span<const std::byte> messages;
};

/// Calls each(const MessageRun&) for the messages after a batch's block. It stops at a malformed one.
template <class Each>
void each_run(std::span<const std::byte> messages, Each&& each) {
    std::uint16_t number = 0;
    const std::size_t headers_end = messages.size() - std::min(messages.size(), kMessageHeader - 1);
    for (std::size_t at = 0; at < headers_end;) {
        const std::size_t begin = at;
        const std::uint16_t first = number;
        const auto to = base::load_le<SourceId>(messages.data(), at + sizeof(std::uint32_t));
        do {
            at += length_in_batch(base::load_le<std::uint32_t>(messages.data(), at));
            ++number;
        } while (
            at < headers_end && base::load_le<SourceId>(messages.data(), at + sizeof(std::uint32_t)) == to);
        if (at <= messages.size()) {
            each(MessageRun{
                to, first, static_cast<std::uint16_t>(number - first), messages.subspan(begin, at - begin)});
        }
    }
}

/// Returns the block that makes a valid Batch of one of this batch's runs.
[[nodiscard]] std::array<std::byte, kBatchHeader> head_of(
    std::span<const std::byte> batch, const MessageRun& run);

/// Returns the last index that an entry of the log uses, or 0 if the entry is no event of the order.
[[nodiscard]] inline std::uint64_t last_index_of(std::span<const std::byte> entry) {
    if (const auto batch = sbe::Decoder<Batch>::decode(entry)) [[likely]] {
        return batch->get<"index">() + batch->get<"count">() - 1;
    }
    return entry.size() >= sbe::encoded_length<Tick> && sbe::read_header<SequencerSchema>(entry)
               ? base::load_le<std::uint64_t>(
                     entry.data(), sbe::header_length<Tick> + sbe::offset_of<Tick, "index">)
               : 0;
}

/// Returns the gateway whose inbox has this Gone or Refused event, or kEverybody for none.
[[nodiscard]] SourceId addressee_of(std::span<const std::byte> event, const OrderState& order);

struct InboxSelection {
    SourceId gateway = 0;
    std::uint64_t open_id = 0;
    bool wants_published = false;

    bool operator==(const InboxSelection&) const = default;

    /// Adds the inbox's part of a log entry to the queue. `order` has applied that entry, and knows the
    /// gateway.
    void select(std::span<const std::byte> entry, const OrderState& order, InboxQueue& queue) const;
};

}  // namespace fulmar::sequencer
