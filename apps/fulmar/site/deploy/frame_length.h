/// Fits a site's `log-mtu`, which never changes, to the paths between its machines.
/// threads: one; blocks.
#pragma once

#include <string>

#include "apps/fulmar/site/deploy/fleet.h"

namespace fulmar::site {

/// Returns a dry run's proposal of long frames for a new site, or an empty text. In a site that has chosen
/// them, a new machine gets a `failure` if its path loses them.
/// errors: kGeneric instead of that, if no member is installed yet.
[[nodiscard]] Result<std::string> check_frame_length(Situation& now, Fleet& fleet);

}  // namespace fulmar::site
