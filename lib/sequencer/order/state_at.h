/// Reads the hash of a replica's state from a StateHash or a RunningStateHash event of the log.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <span>

#include "fulmar/sbe/decoder.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// The hash of an application's state after an index.
struct StateAt {
    std::uint64_t index = 0;
    std::uint64_t hash = 0;
    std::uint32_t version = 0;
    bool is_running = false;  ///< The hash comes from Application::running_hash(), not state_hash().
    /// The entry says that the hash is not one of records. An entry that does not say so may have either.
    bool is_named = false;
};

/// Reads the hash from either form of the event. `event` is the decoder of `entry`.
[[nodiscard]] inline StateAt state_of(
    const sbe::Decoder<StateHash>& event, std::span<const std::byte> entry) {
    const auto running = sbe::Decoder<RunningStateHash>::decode(entry);
    if (running && running->get<"runningIndex">() != 0) {
        return {running->get<"runningIndex">(), running->get<"runningHash">(), event.get<"version">(), true};
    }
    return {event.get<"atIndex">(), event.get<"hash">(), event.get<"version">(), false,
        static_cast<bool>(running)};
}

}  // namespace fulmar::sequencer
