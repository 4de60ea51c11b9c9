/// How long an agent's duty cycles take, or other work of it, as the counters that tools show.
/// threads: the agent's.
#pragma once

#include "fulmar/time.h"
#include "observe/counters.h"

namespace fulmar::agent {

/// The longest time that something took, and how often it took longer than a threshold.
class TimeMonitor {
  public:
    TimeMonitor() = default;
    TimeMonitor(const observe::Counter& max, const observe::Counter& exceeded, Duration threshold)
        : max_(max), exceeded_(exceeded), threshold_(threshold) {}

    void on_taken(Duration time) {
        if (time > longest_) {
            longest_ = time;
            max_.set_relaxed(time.ns);
        }
        if (time > threshold_) {
            exceeded_.increment_relaxed();
        }
    }

  private:
    observe::Counter max_;
    observe::Counter exceeded_;
    Duration threshold_ = Instant::never() - Instant{};
    Duration longest_;
};

class CycleMonitor {
  public:
    CycleMonitor() = default;
    CycleMonitor(const observe::Counter& max, const observe::Counter& exceeded, Duration threshold)
        : times_(max, exceeded, threshold) {}

    void on_cycle(Instant now) {
        if (last_.ns != 0) {
            times_.on_taken(now - last_);
        }
        last_ = now;
    }
    /// The next cycle counts only by how much later than `until` it begins.
    void allow_sleep_until(Instant until) { last_ = last_ < until ? until : last_; }

  private:
    TimeMonitor times_;
    Instant last_;
};

}  // namespace fulmar::agent
