/// Delivers what a driver's publications have taken, before the driver closes (lib/decisions/0129).
/// threads: nobody else may poll the driver.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <thread>

#include "agent/driver_core.h"
#include "drivers/client_runtime/lanes.h"

namespace fulmar::drivers {

/// A receiver that takes nothing for so long loses the rest.
inline constexpr Duration kDrainTimeout = seconds(5);

/// Returns what is left. Its `abandoned` is as at the beginning.
[[nodiscard]] inline transport::Backlog drain_driver(agent::DriverCore& core, port::Clock& clock) {
    agent::Conductor& conductor = core.conductor();
    Instant progress_at = clock.now();
    conductor.begin_drain(progress_at, own_clients_of(core.options().dir));
    const std::int64_t abandoned = conductor.drain(progress_at).abandoned;
    // Only a backlog that is smaller than ever is progress, so receivers that come and go prolong no wait.
    for (std::int64_t least = INT64_MAX;;) {
        const Instant now = clock.now();
        const transport::Backlog backlog = conductor.drain(now);
        const int work = core.poll_inline(now);
        progress_at = backlog.bytes < least ? now : progress_at;
        least = std::min(least, backlog.bytes);
        if (!backlog.is_awaited || now - progress_at >= kDrainTimeout) {
            return {.bytes = backlog.bytes, .abandoned = abandoned};
        }
        if (work == 0) {
            std::this_thread::sleep_for(std::chrono::microseconds(100));
        }
    }
}

}  // namespace fulmar::drivers
