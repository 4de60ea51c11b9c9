/// What the ports under a measurement counted, read from the driver's counters.
#pragma once

#include "fulmar/counters_reader.h"
#include "perf/e2e/figures.h"

namespace fulmar::perf {

[[nodiscard]] Details driver_figures(const CountersReader& counters);

}  // namespace fulmar::perf
