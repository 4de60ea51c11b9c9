/// The part of `fulmar sequencer status` about the log and the snapshots that the members keep.
#pragma once

#include <nlohmann/json.hpp>

#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/sequencer/view.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::cli {

/// The member must be at level 2.  errors: the line's.
[[nodiscard]] Result<sequencer::RetentionView> view_retention(StatusSource& line);

[[nodiscard]] nlohmann::ordered_json retention_json(const OrderStatus& status);
/// Prints all but the alarms.
void print_retention(const OrderStatus& status);

}  // namespace fulmar::cli
