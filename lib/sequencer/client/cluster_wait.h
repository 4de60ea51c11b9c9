/// Measures how long a follower has waited for the cluster, and decides when to report that.
///
/// Only idle time counts. Time in which an application works or the process is suspended says nothing about
/// the cluster.
/// threads: single-threaded.
#pragma once

#include <algorithm>

#include "fulmar/time.h"

namespace fulmar::sequencer {

class ClusterWait {
  public:
    /// A wait of this length is reported. The log has a tick every second, and an election takes less time.
    static constexpr Duration kLong = seconds(3);

    /// Call this when a poll has ended. `is_idle` says that the poll had nothing to read.
    void on_round(Instant now, bool is_idle) {
        if (is_idle && round_at_ != Instant{}) {
            waited_ = waited_ + std::min(now - round_at_, kGapMax);
        }
        round_at_ = now;
    }
    /// Call this when the follower has received what it waited for.
    void reset() {
        waited_ = {};
        remind_after_ = kLong;
    }

    [[nodiscard]] Duration waited() const { return waited_; }
    [[nodiscard]] bool is_long() const { return waited_ >= kLong; }
    /// True when the wait has become long, and then twice a minute.
    [[nodiscard]] bool take_reminder() {
        const bool is_due = waited_ >= remind_after_;
        remind_after_ = is_due ? waited_ + kReminderInterval : remind_after_;
        return is_due;
    }

  private:
    static constexpr Duration kGapMax = seconds(1);
    static constexpr Duration kReminderInterval = seconds(30);

    Instant round_at_{};
    Duration waited_{};
    Duration remind_after_ = kLong;
};

}  // namespace fulmar::sequencer
