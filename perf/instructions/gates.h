/// The calls of drivers and clients whose instructions have fixed bounds; gates.py knows the bounds. Each
/// function answers how many messages or turns it had counted.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>

namespace fulmar::instructions {

/// Batches of 32 messages of 32 B into an exclusive publication, in measured_offer_many.
[[nodiscard]] std::int64_t offer_batches();

enum class IdleStreams : std::uint8_t {
    kPlain,  ///< exclusive publications on one channel
    kMixed,  ///< shared, untethered, IPC, with names, destinations or control addresses; and the machine
             ///< stalls
};
/// Two seconds among idle streams. Each turn of two drivers and their clients is a call of its own.
/// only_turn: callgrind counts no other, so that callgrind_annotate shows what this one did.
[[nodiscard]] std::int64_t take_turns(IdleStreams kind, int streams, std::optional<std::int64_t> only_turn);

}  // namespace fulmar::instructions
