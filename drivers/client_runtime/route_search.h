/// The search of fulmar/route.h for callers that must not wait.
/// threads: the client's. A host name is looked up on a thread of its own, which nobody waits for.
#pragma once

#include <memory>
#include <string_view>

#include "connecting/endpoint_search.h"
#include "fulmar/client.h"

namespace fulmar::drivers {

/// endpoints: as for channel_reaching().
[[nodiscard]] std::unique_ptr<connecting::EndpointSearch> search_route(
    Client& client, std::string_view endpoints);

}  // namespace fulmar::drivers
