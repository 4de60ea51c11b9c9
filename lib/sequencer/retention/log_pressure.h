/// Why gateways must wait for room in the log.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

namespace fulmar::sequencer {

enum class LogPressure : std::uint8_t {
    kNone,
    kFull,     ///< A required application's claim has reached the limit.
    kReserve,  ///< Only the disks' reserve is left, so not even refusals are logged.
};

}  // namespace fulmar::sequencer
