/// Decodes a batch's messages into the Sequenced values that readers receive.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <span>

#include "fulmar/application.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {

/// Calls each(Sequenced&) for the messages after a batch's block, which must be well-formed (batch.h).
/// `answers` is not set here. The callback may set it in place, because a copy would cost more than the rest
/// of the loop.
template <class Each>
void each_message(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages, Each&& each) {
    Sequenced message{.index = batch.get<"index">(),
        .time_ns = batch.get<"time">(),
        .from = batch.get<"source">(),
        .sequence = batch.get<"sequence">()};
    const std::uint64_t cause = batch.get<"cause">();
    BatchReader reader(messages);
    while (const auto next = reader.next()) {
        message.to = next->to;
        message.cause = cause == 0 ? 0 : cause + next->cause;
        message.bytes = next->bytes;
        each(message);
        ++message.index;
        ++message.time_ns;
        ++message.sequence;
    }
}

}  // namespace fulmar::sequencer
