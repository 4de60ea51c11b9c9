/// Finds the sequencer's troubles, such as an application without a live replica, or gateways whose messages
/// are refused. The member needs them to tell which of all its troubles is the root cause. Tools derive the
/// same troubles from the status or the counters.
/// threads: the member's thread.
#pragma once

#include "fulmar/time.h"
#include "health/trouble.h"
#include "sequencer/leader/status/application_health.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

/// A member that does not lead finds only what the log shows.
[[nodiscard]] health::Troubles service_troubles(
    const OrderState& applied, const Claims& claims, const Leader& leader, const LogExtent& log, Instant now);

}  // namespace fulmar::sequencer
