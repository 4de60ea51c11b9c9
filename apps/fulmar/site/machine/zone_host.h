/// The part of `fulmar cluster takeover` that runs on a member's host.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include "apps/fulmar/site/deploy/machine.h"
#include "operator_client/zone_takeover.h"

namespace fulmar::site {

using operator_client::HostLog;
using operator_client::TakeoverStep;
using operator_client::ZoneHost;

/// Returns the host as it is afterwards.
[[nodiscard]] Result<ZoneHost> take_step(Machine& machine, const TakeoverStep& step);

}  // namespace fulmar::site
