/// The thread that makes a running device's control calls: link, statistics, filters and flow rules.
///
/// Such a call may wait milliseconds for firmware, so it does not belong on a thread that polls. It may also
/// wait for an interrupt, so it does not belong on DPDK's interrupt thread either.
///
/// threads: made and destroyed by one; wake() by any.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "fulmar/time.h"

namespace fulmar::pmd_glue {

class ControlThread {
  public:
    /// Calls `round` once in each interval.
    ControlThread(Duration interval, std::function<void()> round);
    /// Waits for a round that is under way.
    ~ControlThread();
    ControlThread(const ControlThread&) = delete;
    ControlThread& operator=(const ControlThread&) = delete;

    /// Starts the next round early. Does not wait for it.
    void wake();

  private:
    void run();

    const Duration interval_;
    const std::function<void()> round_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool is_woken_ = false;
    bool is_over_ = false;
    std::thread thread_;  // last: it needs the others
};

}  // namespace fulmar::pmd_glue
