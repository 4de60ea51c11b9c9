/// The client by which a verb reaches the members of a cluster over the network, from any machine.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "apps/fulmar/command.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "operator_client/call_result.h"

namespace fulmar::cli {

/// Whether a driver shows life in this directory now.
[[nodiscard]] bool is_driver_running(const std::string& dir);
/// Whether the driver has stopped or was killed. Its heartbeat would take ten seconds to show a kill.
[[nodiscard]] bool has_driver_ended(const std::string& dir);

/// Lets a verb that waits for an answer see the end of its driver, which may be a member's.
class DriverCheck {
  public:
    /// Call it in each round.  errors: one whose cause is kDriverEnded.
    [[nodiscard]] operator_client::CallResult<Done> poll(const Client& client);

  private:
    Instant due_;
};

class ToolClient {
  public:
    /// Uses the driver in --dir. If that is the default and no suitable driver runs there, this starts a
    /// small one.
    [[nodiscard]] static Result<ToolClient> open(const Common& common, std::string_view verb);

    /// Ends the client. The tool's own driver then delivers the ends of its streams.
    void drain();

    Client& operator*() const { return *client_; }
    Client* operator->() const { return client_.get(); }

  private:
    // The client ends before its driver.
    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
};

}  // namespace fulmar::cli
