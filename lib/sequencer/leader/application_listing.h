/// Tells a backup which applications are registered, and which of their snapshots the members keep
/// (order/application_list.h).
/// threads: the member's thread.
#pragma once

#include "cluster_member/layer.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

/// Returns false if the request is another one.
bool list_applications(cluster::Visit& visit, const cluster::LayerPorts& ports, const Claims& claims);

}  // namespace fulmar::sequencer
