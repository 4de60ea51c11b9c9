/// How a member that a recovery has given up comes back with an empty directory.
/// threads: pure functions.
#pragma once

#include <string>

#include "cluster_member/options.h"

namespace fulmar::cluster {

/// `replace` would give it a vote, and a cut line would then stop both zones.
[[nodiscard]] inline std::string return_command(const MemberOptions& options, raft::MemberId member) {
    const MemberAddress* const known = options.find(member);
    return options.zone.empty() ? "fulmar cluster replace " + std::to_string(member)
                                : "fulmar cluster add " + std::to_string(member) + " " +
                                      (known != nullptr ? known->ingress : "ADDRESS");
}

}  // namespace fulmar::cluster
