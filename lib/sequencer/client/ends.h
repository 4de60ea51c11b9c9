/// Builds the errors with which a gateway ends for an outside reason, such as being fenced or halted.
/// threads: pure functions.
#pragma once

#include <string>

#include "fulmar/client.h"
#include "sequencer/application/ending.h"

namespace fulmar::sequencer {

/// Only the newest gateway of a name may write.
[[nodiscard]] inline Ending fenced(const std::string& name) {
    return {EndReason::kFenced, "another gateway has opened '" + name +
                                    "' and replaced this one; give them different names if both should run"};
}

/// The log has declared the gateway gone, so its unsequenced messages will never be sequenced.
[[nodiscard]] inline Ending given_up(const std::string& name) {
    return {
        EndReason::kDeclaredGone, "the cluster heard nothing from '" + name +
                                      "' for too long and told applications that it is gone; open it again"};
}

/// An operator has run `fulmar sequencer halt`.
[[nodiscard]] inline Ending halted(const std::string& name) {
    return {EndReason::kHalted,
        "an operator has halted '" + name +
            "'; open it again after `fulmar sequencer continue`: see \"Halts last\" in CHANGELOG.md"};
}

/// The cluster has lost a part of its order, perhaps with messages that it had acknowledged.
[[nodiscard]] inline Ending cut_off(const std::string& name) {
    return {EndReason::kOtherHistory,
        "the cluster was recovered, restored or replaced while '" + name +
            "' ran, so even answered requests may be undone; find out what is left, and open it again"};
}

/// The media driver is gone, or the program has closed its client.
[[nodiscard]] inline Ending without_driver(const Client& client) {
    if (auto why = client.terminal_error()) {
        return {EndReason::kDriverGone, *std::move(why)};
    }
    return {EndReason::kClosed, "the client of the media driver was closed"};
}

}  // namespace fulmar::sequencer
