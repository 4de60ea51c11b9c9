/// The names that the tool uses for a sequencer's order.
#pragma once

#include "apps/fulmar/cluster/status_source.h"
#include "apps/watch/service/order_view.h"

namespace fulmar::cli {

using watch::OrderStatus;
using watch::ReplicaCounts;
using watch::ReplicaStatus;
using watch::SourceStatus;
using watch::VersionStatus;

}  // namespace fulmar::cli
