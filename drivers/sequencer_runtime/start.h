/// Starts a program that follows the order. The media driver may start later than the program, and the
/// members' names may not resolve yet. The program waits for both, and says so on standard error.
/// threads: one.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/sequencer.h"

namespace fulmar::drivers {

/// Looks whether a driver runs in this directory, without waiting. An empty one stands for the default.
[[nodiscard]] Status probe_driver(const std::string& dir);
/// Whether the driver or the members' names may yet come, after this error.
[[nodiscard]] inline bool is_worth_waiting(const Error& error) {
    return error.code == ErrorCode::kResourceTemporarilyUnavailable || error.code == ErrorCode::kUnknownHost;
}

/// Connects to the driver. If `sequencer` has the default channel, this chooses one that reaches the members.
/// Returns null once `gives_up` returns true.
/// errors: those that waiting does not fix.
[[nodiscard]] Result<std::unique_ptr<Client>> await_start(
    ClientOptions driver, SequencerOptions& sequencer, const std::function<bool()>& gives_up);

}  // namespace fulmar::drivers
