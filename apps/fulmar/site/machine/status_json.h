/// Reads the leader's view from what the tool prints with --json. A key that is missing, or has another type,
/// counts as empty.
/// threads: pure functions.
#pragma once

#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/survey.h"

namespace fulmar::site {

/// Reads `cluster status`, which has no applications. Returns nothing unless it is a serving leader's.
[[nodiscard]] std::optional<ClusterView> view_in_status(const std::string& cluster_status);
/// Adds those of `sequencer status`. Returns nothing unless that is from the same leader, which still serves.
[[nodiscard]] std::optional<ClusterView> with_applications(
    ClusterView view, const std::string& sequencer_status);

}  // namespace fulmar::site
