/// Shows the troubles in a member's status, for both status verbs.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "apps/fulmar/cluster/member_line.h"
#include "apps/watch/service/member_facts.h"

namespace fulmar::cli {

using watch::health_in;
using watch::troubles_in;

/// Returns an object with the keys `advice` and `troubles`.
[[nodiscard]] nlohmann::ordered_json troubles_json(
    const health::Troubles& troubles, const health::Reader& reader);
void print_troubles(health::Troubles troubles, const health::Reader& reader);

}  // namespace fulmar::cli
