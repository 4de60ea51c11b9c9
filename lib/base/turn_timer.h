/// Tells a loop that calls users' handlers when its turn has lasted a millisecond. Reading the clock costs as
/// much as a quick handler, so the timer reads it after a turn's first message, and then less often for as
/// long as handlers are very quick.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <utility>

#include "fulmar/time.h"

namespace fulmar::base {

class TurnTimer {
  public:
    static constexpr Duration kTurn = milliseconds(1);

    void begin(Instant now) {
        began_ = looked_ = now;
        left_ = stride_ = 1;
        is_over_ = false;
    }
    /// Counts a message. Returns true if the caller must call look().
    [[nodiscard]] bool count() { return --left_ == 0; }
    void look(Instant now) {
        const Duration spent = now - std::exchange(looked_, now);
        careful_looks_ = spent >= kTurn / 2 ? kCarefulLooks : std::max(careful_looks_ - 1, 0);
        left_ = stride_ =
            careful_looks_ > 0 || spent >= kStrideTimeMax ? 1 : std::min(2 * stride_, kStrideMax);
        is_over_ = now - began_ >= kTurn;
    }
    [[nodiscard]] bool is_over() const { return is_over_; }

  private:
    static constexpr int kStrideMax = 32;
    static constexpr Duration kStrideTimeMax = microseconds(16);
    static constexpr int kCarefulLooks = 256;

    Instant began_;
    Instant looked_;
    int stride_ = 1;  ///< the messages between two looks
    int left_ = 1;
    int careful_looks_ = kCarefulLooks;
    bool is_over_ = false;
};

}  // namespace fulmar::base
