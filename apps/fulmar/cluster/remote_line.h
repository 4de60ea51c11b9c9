/// Questions and commands to the members of a cluster over the network.
#pragma once

#include <memory>
#include <string_view>

#include "apps/fulmar/cluster/member_line.h"

namespace fulmar::cli {

/// Asks all members, and returns a line to the leader. If no leader answers, the line leads to the member
/// with the highest term and the longest log.
/// errors: no member answers, or they refuse the credentials.
[[nodiscard]] CallResult<std::unique_ptr<MemberLine>> open_remote_line(
    const Common& common, std::string_view verb, const MemberLogin& login, Duration wait_for_others = {});

}  // namespace fulmar::cli
