/// Keeps a follower's further threads out of its way.
/// threads: the follower's.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <pthread.h>
#include <sched.h>

#include "pmd_glue/polling_core.h"

namespace fulmar::drivers {

/// Takes the caller's core and its real-time policy from a thread, and so from a process that it starts.
inline void place_apart(pthread_t thread) {
    const sched_param ordinary{};
    (void)::pthread_setschedparam(thread, SCHED_OTHER, &ordinary);
    if (const cpu_set_t reserved = pmd_glue::withheld_cpus(); CPU_COUNT(&reserved) > 0) {
        return;  // It has started off the whole core.
    }
    // If the caller has only one core, the first process has those that are not set aside for pinned work.
    for (const pid_t model : {0, 1}) {
        cpu_set_t cores{};
        (void)::sched_getaffinity(model, sizeof cores, &cores);
        CPU_CLR(static_cast<std::size_t>(::sched_getcpu()), &cores);
        if (::pthread_setaffinity_np(thread, sizeof cores, &cores) == 0) {
            return;
        }
    }
}

}  // namespace fulmar::drivers
