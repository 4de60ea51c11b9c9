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
    void on_chores(Instant now) { waits_since_ = earlier(waits_since_, now); }
    /// A slice waits for a duty cycle that has nothing else to do. After kPatience without one, every duty
    /// cycle takes a slice until none is left.
    [[nodiscard]] bool is_due(Instant now, bool is_free) const {
        return waits_since_ != Instant::never() && (is_free || now - waits_since_ >= kPatience);
    }
    void on_slice(Instant now) { waits_since_ = now - waits_since_ >= kPatience ? waits_since_ : now; }
    void on_none_left() { waits_since_ = Instant::never(); }

    /// A member whose duty cycles are so far apart does all that is due at once. Slices would only delay it.
    static constexpr Duration kSlowCycle = microseconds(250);

  private:
    static constexpr Duration kPatience = microseconds(500);

    Instant waits_since_ = Instant::never();
};

}  // namespace fulmar::cluster
