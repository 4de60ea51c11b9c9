/// Finds the endpoint at which a server can answer a client, without blocking. That takes the system's
/// routes, so the implementation is in drivers/client_runtime.
/// threads: the client's.
#pragma once

#include <optional>
#include <string>

#include "fulmar/result.h"

namespace fulmar::connecting {

class EndpointSearch {
  public:
    virtual ~EndpointSearch() = default;

    /// Returns `host:0` once the host is known. It is not called again after an endpoint or an error.
    /// errors: no address of this machine reaches the server.
    [[nodiscard]] virtual Result<std::optional<std::string>> poll() = 0;
};

}  // namespace fulmar::connecting
