/// Decides which troubles `fulmar sequencer status` shows.
#pragma once

#include "apps/fulmar/sequencer/view.h"
#include "health/trouble.h"

namespace fulmar::cli {

/// found: those that the member lists.
[[nodiscard]] health::Troubles order_troubles(const OrderStatus& status, health::Troubles found);

}  // namespace fulmar::cli
