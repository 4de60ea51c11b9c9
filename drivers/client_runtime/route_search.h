/// The search of fulmar/route.h for callers that must not wait, and for the clients of a cluster.
/// threads: the client's. A host name is looked up on a thread of its own, which nobody waits for.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "connecting/endpoint_search.h"
#include "fulmar/client.h"

namespace fulmar::drivers {

/// endpoints: as for channel_reaching().
[[nodiscard]] std::unique_ptr<connecting::EndpointSearch> search_route(
    Client& client, std::string_view endpoints);

/// Returns the channel with a random call tag, by which members answer a program behind NAT.
[[nodiscard]] std::string with_new_call_tag(const std::string& channel);

/// Returns the default channel of a cluster's or an archive's client: that of channel_reaching(), with a call
/// tag unless it is on loopback. It may wait.
[[nodiscard]] Result<std::string> channel_for_members(Client& client, std::string_view members);

}  // namespace fulmar::drivers
