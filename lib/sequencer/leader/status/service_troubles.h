/// The troubles that follow from the applications' states and from what becomes of gateways' messages. Tools
/// derive the same from the status or the counters, and the member needs them to find its cause.
/// threads: the member's.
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
