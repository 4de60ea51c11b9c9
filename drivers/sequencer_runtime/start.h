/// Starts a program that follows the order. The media driver may start later than the program, and the
/// members' names may not resolve yet. The program waits for both, and says so on standard error.
/// threads: one.
#pragma once

#include <functional>
#include <memory>

#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/sequencer.h"

namespace fulmar::drivers {

/// Connects to the driver. If `sequencer` has the default channel, this chooses one that reaches the members.
/// Returns null once `gives_up` returns true.
/// errors: those that waiting does not fix.
[[nodiscard]] Result<std::unique_ptr<Client>> await_start(
    ClientOptions driver, SequencerOptions& sequencer, const std::function<bool()>& gives_up);

}  // namespace fulmar::drivers
