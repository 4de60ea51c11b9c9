/// Measures queueing delays that are shorter than the second between two readings of the counters.
///
/// Messages carry no timestamps, and monitoring must not slow the data path. So the probe rereads the
/// position of each stream that had a backlog, after pauses that double, until that backlog is gone. It
/// reports the last time at which it still saw the backlog, so a probe that is preempted never overstates the
/// delay.
///
/// threads: the caller's. It pauses for 0.1 to 0.2 s in all if a stream stands still.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "metrics/stream_watch.h"

namespace fulmar::metrics {

/// Raises the `delay` of the rows to what it sees. `pause` waits, and returns the time since the look's end.
void probe_delays(std::vector<StreamRow>& rows, const std::function<std::int64_t(std::int32_t)>& read_counter,
    const std::function<Duration(Duration)>& pause);

}  // namespace fulmar::metrics
