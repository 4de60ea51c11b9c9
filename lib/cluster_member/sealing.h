/// Tells whether a member's driver takes only encrypted links.
/// threads: a pure function.
#pragma once

#include "cluster_member/options.h"
#include "layout/link_counters.h"

namespace fulmar::cluster {

[[nodiscard]] inline bool requires_sealing(const MemberOptions& options) {
    return options.link_mode == layout::LinkMode::kRequire;
}

}  // namespace fulmar::cluster
