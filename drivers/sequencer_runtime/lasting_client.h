/// A client of a media driver that may start later than the program, and may restart. One waiter serves all
/// its connections, so a Waker and a descriptor stay valid.
/// threads: one.
#pragma once

#include <memory>
#include <string>

#include "drivers/cluster_file/sealing.h"
#include "fulmar/client.h"
#include "fulmar/result.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace fulmar::drivers {

/// Looks whether a driver runs in this directory, without waiting. An empty one stands for the default.
[[nodiscard]] Status probe_driver(const std::string& dir);
/// Whether the driver or the members' names may yet come, after this error.
[[nodiscard]] inline bool is_worth_waiting(const Error& error) {
    return error.code == ErrorCode::kResourceTemporarilyUnavailable || error.code == ErrorCode::kUnknownHost;
}

class LastingClient {
  public:
    /// The client gets a thread of its own, which keeps it alive while the program pauses.
    explicit LastingClient(ClientOptions options = {}, Sealing sealing = Sealing::of());

    /// They apply to the next connection.
    [[nodiscard]] ClientOptions& options() { return options_; }
    /// It refuses a driver that seals less.
    [[nodiscard]] Sealing& sealing() { return sealing_; }
    /// Makes one attempt, unless it is connected.  errors: is_worth_waiting() says whether to try again.
    [[nodiscard]] Status connect();
    /// The same, and returns the channel on which these members reach it.
    [[nodiscard]] Result<std::string> connect_for(const SequencerOptions& sequencer);
    void disconnect();

    /// The latest connection, which may have ended. It is null before the first.
    [[nodiscard]] const std::shared_ptr<Client>& get() const { return client_; }
    [[nodiscard]] Waiter& waiter() { return waiter_; }

  private:
    ClientOptions options_;
    Sealing sealing_;
    std::shared_ptr<Client> client_;
    Waiter waiter_;
};

}  // namespace fulmar::drivers
