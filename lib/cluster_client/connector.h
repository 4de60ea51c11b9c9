/// Opens a session with a cluster.
#pragma once

#include "cluster_client/handshake.h"
#include "connecting/connector.h"

namespace fulmar::cluster_client {

using Connector = connecting::Connector<Handshake>;

}  // namespace fulmar::cluster_client
