/// Starts a program that follows the order. The media driver may start later than the program, and the
/// members' names may not resolve yet. The program waits for both, and says so on standard error.
/// threads: one.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "drivers/client_runtime/sealing.h"
#include "fulmar/sequencer.h"

namespace fulmar::drivers {

class LastingClient;

class StartAttempts {
  public:
    static constexpr Duration kPause = milliseconds(100);

    /// Returns whether the client is connected. `sequencer` then has a channel that reaches the members.
    /// errors: those that waiting does not fix.
    [[nodiscard]] Result<bool> attempt(LastingClient& client, SequencerOptions& sequencer);

  private:
    int failures_ = 0;
    std::string reported_;
};

/// Repeats the attempts. Returns null once `gives_up` returns true.
[[nodiscard]] Result<std::shared_ptr<Client>> await_start(ClientOptions driver, SequencerOptions& sequencer,
    const std::function<bool()>& gives_up, Sealing sealing = Sealing::of());

}  // namespace fulmar::drivers
