/// Which agents share a thread, and on which cores they run: decided once at start, and said.
/// threads: start-up.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/settings.h"
#include "drivers/driver_runtime/driver_settings.h"
#include "fulmar/result.h"
#include "pmd_glue/polling_core.h"

namespace fulmar::drivers {

struct ThreadPlan {
    std::string role;  ///< conductor, sender, receiver, network or driver
    int cpu = -1;      ///< -1: wherever the scheduler likes
    config::IdleStrategy idle = config::IdleStrategy::kBackoff;
};

struct ThreadingPlan {
    config::ThreadingMode mode = config::ThreadingMode::kShared;  ///< never kAuto
    std::vector<ThreadPlan> threads;                              ///< none when the application polls
    std::string description;  ///< one line: mode, reason, and each thread with its core
    int memory_node = -1;     ///< the NUMA node of the first device, else of the last pinned thread; -1: any
    pmd_glue::CpuClaims claims;  ///< other drivers keep off the threads' processors while it lives
    std::shared_ptr<pmd_glue::PollingCore> core;  ///< of the caller, if that polls and `cpus` is given
};

/// Whether ports should be opened for a sender and a receiver on threads of their own: as configured, or
/// since there are cores for both.
/// errors: as plan_threading
[[nodiscard]] Result<bool> wants_two_network_threads(const DriverSettings& settings);

/// one_network_thread: a port has a single queue, so that sender and receiver cannot part.
/// It pins the calling thread if that is to poll and `cpus` is given.
/// errors: kGeneric when --cpus names cores that are not there or too few.
[[nodiscard]] Result<ThreadingPlan> plan_threading(
    const DriverSettings& settings, bool one_network_thread, int numa_node);

}  // namespace fulmar::drivers
