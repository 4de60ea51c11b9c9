/// The client by which a verb reaches the members of a cluster over the network, from any machine.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "apps/fulmar/command.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"

namespace fulmar::cli {

/// Whether a driver shows life in this directory now.
[[nodiscard]] bool is_driver_running(const std::string& dir);

class ToolClient {
  public:
    /// Uses the driver in --dir. If that is the default and no driver runs there, this starts a small one.
    [[nodiscard]] static Result<ToolClient> open(const Common& common, std::string_view verb);

    Client& operator*() const { return *client_; }
    Client* operator->() const { return client_.get(); }

  private:
    // The client ends before its driver.
    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
};

}  // namespace fulmar::cli
