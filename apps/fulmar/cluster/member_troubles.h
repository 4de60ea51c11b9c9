/// The troubles in a member's status, and how both status verbs show them.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "apps/fulmar/cluster/member_line.h"
#include "health/member_status.h"

namespace fulmar::cli {

[[nodiscard]] inline cluster::MemberHealth health_in(const MemberStatus& status) {
    return cluster::decode_health(*status);
}
[[nodiscard]] health::Troubles troubles_in(const MemberStatus& status);

/// Returns an object with the keys `advice` and `troubles`.
[[nodiscard]] nlohmann::ordered_json troubles_json(
    const health::Troubles& troubles, const health::Reader& reader);
void print_troubles(health::Troubles troubles, const health::Reader& reader);

}  // namespace fulmar::cli
