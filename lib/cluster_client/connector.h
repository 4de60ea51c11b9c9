/// Opens a session with a cluster.
#pragma once

#include "cluster_client/handshake.h"
#include "connecting/connector.h"

namespace fulmar::cluster_client {

using Connector = connecting::Connector<Handshake>;

/// As ClusterClient::connect, but it takes the egress channel as it is and so needs nothing of the system.
[[nodiscard]] ClusterResult<std::unique_ptr<ClusterClient>> connect(
    Client& client, ClusterClientOptions options);

}  // namespace fulmar::cluster_client
