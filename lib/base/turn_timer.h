/// Tells a loop that calls users' handlers when its turn has lasted a millisecond. Reading the clock costs as
/// much as a quick handler, so the timer reads it after each message only while handlers are slow.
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
        is_over_ = false;
    }
    /// Counts a message. Returns true if the caller must call look().
    [[nodiscard]] bool count() { return --left_ == 0; }
    void look(Instant now) {
        const bool is_slow = now - std::exchange(looked_, now) >= kTurn / 2;
        careful_looks_ = is_slow ? kCarefulLooks : std::max(careful_looks_ - 1, 0);
        left_ = careful_looks_ > 0 ? 1 : kStride;
        is_over_ = now - began_ >= kTurn;
    }
    [[nodiscard]] bool is_over() const { return is_over_; }

  private:
    static constexpr int kStride = 32;
    static constexpr int kCarefulLooks = 256;

    Instant began_;
    Instant looked_;
    int left_ = 1;
    int careful_looks_ = kCarefulLooks;
    bool is_over_ = false;
};

}  // namespace fulmar::base
