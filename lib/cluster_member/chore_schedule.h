/// Decides which turns of a member do the chores as well. Chores are the work that no message waits for while
/// the log flows: timeouts, snapshots, replays, operators and counters.
/// threads: the member's.
#pragma once

#include <utility>

#include "base/looks.h"
#include "fulmar/time.h"

namespace fulmar::cluster {

class ChoreSchedule {
  public:
    /// Call it once in each turn.
    [[nodiscard]] bool is_due(Instant now) { return now >= due_at_ || --turns_left_ == 0; }
    void hurry(Instant now) { due_at_ = now; }
    /// Lets messages go first, but only once between two rounds of chores.
    void postpone(Instant now) { due_at_ = std::exchange(is_postponed_, true) ? now : now + kInterval; }
    /// Chores that have found work go on in the next turn.
    void on_done(Instant now, int work) {
        due_at_ = work > 0 ? now : now + kInterval;
        turns_left_ = kTurnsMax;
        is_postponed_ = false;
        looks_.on_round(now, work);
    }
    /// When a sleeping member does its chores again. It must not sleep while they are postponed.
    [[nodiscard]] Instant next_look() const { return is_postponed_ ? Instant{} : looks_.next(); }

  private:
    static constexpr Duration kInterval = microseconds(250);
    /// The chores are also due after this many turns, in case the clock stands still.
    static constexpr int kTurnsMax = 256;

    Instant due_at_;
    bool is_postponed_ = false;
    base::DoublingLooks looks_;
    int turns_left_ = 0;
};

}  // namespace fulmar::cluster
