/// The start of a program that follows the order. Its media driver and the members' names may come later than
/// the program does, so it waits for them and says so on standard error.
/// threads: one.
#pragma once

#include <functional>
#include <memory>

#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/sequencer.h"

namespace fulmar::drivers {

/// Connects to the driver, and chooses the channel of `sequencer` if that is the default.
/// Returns null once `gives_up` answers true.  errors: those that waiting does not fix.
[[nodiscard]] Result<std::unique_ptr<Client>> await_start(
    ClientOptions driver, SequencerOptions& sequencer, const std::function<bool()>& gives_up);

}  // namespace fulmar::drivers
