/// The troubles in a member's status, and how both status verbs show them.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "apps/fulmar/cluster/member_line.h"
#include "health/member_health.h"

namespace fulmar::cli {

/// Rebuilds the member's health as far as its version tells it.
[[nodiscard]] cluster::MemberHealth health_in(const MemberStatus& status);
[[nodiscard]] health::Troubles troubles_in(const MemberStatus& status);

/// Returns an object with the keys `advice` and `troubles`.
[[nodiscard]] nlohmann::ordered_json troubles_json(
    const health::Troubles& troubles, const health::Reader& reader);
void print_troubles(health::Troubles troubles, const health::Reader& reader);

}  // namespace fulmar::cli
