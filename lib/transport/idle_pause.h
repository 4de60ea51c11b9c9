/// How both ends of an idle stream agree on a pause without heartbeats or status messages
/// (lib/decisions/0139).
///
/// The sender proposes the pause in a heartbeat's reserved value, in nanoseconds. A receiver that
/// has everything agrees at once, with kSmAgreesToPause. Each agreement holds for one
/// pause. Other receivers ignore the value, and the stream keeps its usual pace.
/// threads: pure functions.
#pragma once

#include <algorithm>
#include <cstdint>

#include "fulmar/time.h"

namespace fulmar::transport {

/// A flag of status messages. Only a sender that has proposed a pause gets it.
inline constexpr std::uint8_t kSmAgreesToPause = 0x01;

/// Returns the longest pause for an end that gives its peer up after `timeout`. Call routes and sealed paths
/// doubt a peer after a second of silence, so a pause and a lost frame must take less than that.
[[nodiscard]] constexpr Duration longest_pause(Duration timeout) {
    return std::min(milliseconds(500), timeout / 10);
}

}  // namespace fulmar::transport
