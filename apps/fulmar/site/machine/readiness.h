/// Finds what this machine lacks for a service's DPDK ports and processors.
/// threads: one; blocks.
#pragma once

#include "apps/fulmar/site/deploy/survey.h"

namespace fulmar::site::local {

/// The answer is the same while the service runs.
[[nodiscard]] Readiness readiness_for(const Service& service);

}  // namespace fulmar::site::local
