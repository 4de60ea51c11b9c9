/// Starts a thread that does something at an interval, until its owner ends.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>
#include <utility>

#include "drivers/workers/start_thread.h"
#include "fulmar/time.h"

namespace fulmar::drivers {

/// The first call comes after one interval.
template <typename Work>
[[nodiscard]] auto start_periodic(Duration interval, Work work) {
    return start_thread<std::jthread>([interval, work = std::move(work)](const std::stop_token& stop) {
        std::mutex mutex;
        std::condition_variable_any stopped;
        std::unique_lock held(mutex);
        while (!stopped.wait_for(
            held, stop, std::chrono::nanoseconds(interval.ns), [&stop] { return stop.stop_requested(); })) {
            work();
        }
    });
}

}  // namespace fulmar::drivers
