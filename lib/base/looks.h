/// How long a thread may sleep without a deadline. Messages wake it, and a timer that a message depends on
/// has a deadline of its own. These intervals serve all other timers: timeouts, keep-alives and counters.
/// threads: values.
#pragma once

#include <algorithm>

#include "fulmar/time.h"

namespace fulmar::base {

/// While the thread's streams are open and flow.
inline constexpr Duration kSteadyLook = milliseconds(10);
/// While it connects, elects or catches up. Such work has steps that follow each other without any event.
inline constexpr Duration kUnsteadyLook = microseconds(250);

[[nodiscard]] constexpr Instant next_look(Instant now, bool is_steady) {
    return now + (is_steady ? kSteadyLook : kUnsteadyLook);
}

/// For work that cannot say whether it is steady. Work often has further steps, so the next look follows
/// soon, and the pauses double from then on.
class DoublingLooks {
  public:
    void on_round(Instant now, int work) {
        round_at_ = now;
        worked_at_ = work > 0 ? now : worked_at_;
    }
    [[nodiscard]] Instant next() const {
        return round_at_ + std::clamp(round_at_ - worked_at_, kUnsteadyLook, kSteadyLook);
    }

  private:
    Instant round_at_;
    Instant worked_at_;
};

}  // namespace fulmar::base
