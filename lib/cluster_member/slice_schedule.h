/// Decides which of a member's duty cycles take a slice of its periodic work (lib/decisions/0163). That work
/// is the health, the comparison of the members, the layer's counters, and the answers to operators'
/// questions.
/// threads: the member's thread.
#pragma once

#include "fulmar/time.h"

namespace fulmar::cluster {

class SliceSchedule {
  public:
    /// Each round of chores begins a search for slices that are due.
    void on_chores(Instant now) {
        waits_since_ = earlier(waits_since_, now);
        began_at_ = earlier(began_at_, now);
    }
    /// A slice waits for a duty cycle that has nothing else to do. After kPatience without one, every duty
    /// cycle takes a slice until none is left.
    [[nodiscard]] bool is_due(Instant now, bool is_free) const {
        return waits_since_ != Instant::never() && (is_free || now - waits_since_ >= kPatience);
    }
    void on_slice(Instant now) { waits_since_ = now - waits_since_ >= kPatience ? waits_since_ : now; }
    void on_none_left() { waits_since_ = began_at_ = Instant::never(); }
    /// Returns false if the chores have to do all that is due, since slices would delay it. `cycle` is the
    /// time since the last duty cycle. A flood of questions therefore keeps no other job waiting for long.
    [[nodiscard]] bool keeps_up(Instant now, Duration cycle) const {
        return cycle < kSlowCycle && (began_at_ == Instant::never() || now - began_at_ < kBacklogMax);
    }

  private:
    static constexpr Duration kPatience = microseconds(500);
    static constexpr Duration kSlowCycle = microseconds(250);
    static constexpr Duration kBacklogMax = milliseconds(10);

    Instant waits_since_ = Instant::never();
    Instant began_at_ = Instant::never();
};

}  // namespace fulmar::cluster
