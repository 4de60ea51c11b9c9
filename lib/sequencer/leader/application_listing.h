/// Answers a backup's ListApplications (order/application_list.h).
/// threads: the member's.
#pragma once

#include "cluster_member/layer.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

/// Returns false if the request is another one.
bool list_applications(cluster::Visit& visit, const cluster::LayerPorts& ports, const Claims& claims);

}  // namespace fulmar::sequencer
