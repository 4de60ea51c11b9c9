/// Messages of a gateway through a sequencer to an application and back, at one rate after the other.
#pragma once

#include <string>

#include "perf/e2e/cluster.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

/// Gateway and application are in this process, members too if there are any in `cluster`.
/// Exit status: 0 pass, 1 a check failed, 2 it could not run.
int run_sequencer(const Options& options, const ClusterOptions& cluster);
/// Says what the search for `--limit` has found.
[[nodiscard]] std::string highest_rate_text(double rate, double limit_us);

}  // namespace fulmar::perf
