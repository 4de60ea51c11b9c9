/// Opens a session with a cluster.
#pragma once

#include "cluster_client/handshake.h"
#include "connecting/connector.h"

namespace fulmar::cluster_client {

using Connector = connecting::Connector<Handshake>;

/// As ClusterClient::connect, but it takes egress_channel as it is and so needs nothing of the system.
[[nodiscard]] ClusterResult<std::unique_ptr<ClusterClient>> connect(
    Client& client, ClusterClientOptions options);
/// The same for ClusterClient::async_connect, unless it is given a search.
[[nodiscard]] ClusterResult<std::unique_ptr<AsyncClusterConnect>> async_connect(Client& client,
    ClusterClientOptions options, std::unique_ptr<connecting::EndpointSearch> search = nullptr);

}  // namespace fulmar::cluster_client
