/// The names that the tool uses for a sequencer's order.
#pragma once

#include "apps/fulmar/cluster/status_source.h"
#include "apps/fulmar/command.h"
#include "apps/watch/service/order_view.h"
#include "base/units.h"

namespace fulmar::cli {

using watch::OrderStatus;
using watch::ReplicaCounts;
using watch::ReplicaStatus;
using watch::SourceStatus;
using watch::VersionStatus;

/// A signal ends its pause.
[[nodiscard]] inline watch::RateMeter tool_rate_meter() {
    return {[](Duration length) { return wait_seconds(base::in_seconds(length)); }};
}

}  // namespace fulmar::cli
