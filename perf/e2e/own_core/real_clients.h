/// A gateway and a replica of the product, as parties of a run.
/// threads: the thread of their core.
#pragma once

#include "perf/e2e/own_core/core.h"
#include "perf/e2e/own_core/machines.h"

namespace fulmar::perf::own_core {

inline constexpr const char* kApplicationName = "echo";

/// Each adds its party to the core, and returns when that party is ready.
Status add_real_gateway(Run& run, Core& core, Link& link);
Status add_real_replica(Run& run, Core& core, Link& link);

}  // namespace fulmar::perf::own_core
