/// Decides which turns of a member do the chores as well. Chores are the work that no message waits for while
/// the log flows: timeouts, snapshots, replays, operators and counters.
/// threads: the member's.
#pragma once

#include "fulmar/time.h"

namespace fulmar::cluster {

class ChoreSchedule {
  public:
    /// Call it once in each turn.
    [[nodiscard]] bool is_due(Instant now) { return now >= due_at_ || --turns_left_ == 0; }
    void hurry(Instant now) { due_at_ = now; }
    /// Chores that have found work go on in the next turn.
    void on_done(Instant now, int work) {
        due_at_ = work > 0 ? now : now + kInterval;
        turns_left_ = kTurnsMax;
    }

  private:
    static constexpr Duration kInterval = microseconds(100);
    /// The chores are also due after this many turns, in case the clock stands still.
    static constexpr int kTurnsMax = 256;

    Instant due_at_;
    int turns_left_ = 0;
};

}  // namespace fulmar::cluster
