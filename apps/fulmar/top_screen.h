/// Makes the text that `fulmar top` shows: a verdict, then the service, and then the driver's own rows.
/// threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/table.h"
#include "apps/watch/overview.h"
#include "apps/watch/service/service_view.h"

namespace fulmar::cli {

struct TopView {
    Screen screen;
    /// Shows the driver's own tables instead of the service's view, with every stream and every row's own
    /// words.
    bool shows_all = false;
    bool takes_keys = false;
};

/// Without `service`, the tables of the cluster, its members and its sources come from the driver's counters.
[[nodiscard]] std::vector<std::string> top_lines(
    watch::Overview overview, const std::optional<watch::ServiceView>& service, const TopView& view);

}  // namespace fulmar::cli
