/// How a gateway ends that did nothing wrong, in the words that its user reads. threads: pure functions.
#pragma once

#include <string>

#include "fulmar/client.h"
#include "sequencer/application/ending.h"

namespace fulmar::sequencer {

/// Only the newest gateway of a name may write.
[[nodiscard]] inline Ending fenced(const std::string& name) {
    return {EndReason::kFenced, "another gateway has opened '" + name +
                                    "' and has taken its place; give them different names if both shall run"};
}

/// The log says that it is gone, so that its unsequenced messages will not come any more.
[[nodiscard]] inline Ending given_up(const std::string& name) {
    return {EndReason::kDeclaredGone,
        "the cluster heard nothing from '" + name +
            "' for too long and has told applications that it is gone; open it again"};
}

/// An operator has ended it by `fulmar sequencer halt`.
[[nodiscard]] inline Ending halted(const std::string& name) {
    return {EndReason::kHalted, "an operator has halted '" + name + "'; open it again when it may write"};
}

/// The client of the media driver is closed: the driver is gone, or the program has closed the client.
[[nodiscard]] inline Ending without_driver(const Client& client) {
    if (auto why = client.terminal_error()) {
        return {EndReason::kDriverGone, *std::move(why)};
    }
    return {EndReason::kClosed, "the client of the media driver was closed"};
}

}  // namespace fulmar::sequencer
