/// Decides which troubles a sequencer's order has, from what one member says about it.
#pragma once

#include "apps/watch/service/order_view.h"
#include "health/trouble.h"

namespace fulmar::watch {

/// found: those that the member lists.
[[nodiscard]] health::Troubles order_troubles(const OrderStatus& status, health::Troubles found);
/// A member names the parked replicas only in its troubles.
void mark_parked(OrderStatus& status, const health::Troubles& listed);

}  // namespace fulmar::watch
