/// The part of `fulmar cluster status` about the level, the history and the backups.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "apps/fulmar/cluster/status.h"

namespace fulmar::cli {

/// Returns the keys to add to the status.
[[nodiscard]] nlohmann::ordered_json history_json(const MemberStatus& status);
void print_history(const MemberStatus& status, const health::Reader& reader);

}  // namespace fulmar::cli
