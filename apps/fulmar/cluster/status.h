/// fulmar cluster status: how a member and its cluster are, and what an operator can do about it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/fulmar/cluster/member_line.h"
#include "health/member_health.h"

namespace fulmar::cli {

/// Returns the ids of the configured members that have this standing.
[[nodiscard]] std::vector<std::int32_t> members_that_are(
    const MemberStatus& status, cluster::Standing standing);

/// The verb has two names.
Run add_cluster_status(CLI::App& cluster, const std::string& name);

}  // namespace fulmar::cli
