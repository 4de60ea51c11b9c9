/// Visits all objects of a list once in each interval, and only a few of them in one duty cycle.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <cstddef>

#include "fulmar/time.h"

namespace fulmar::agent {

class Sweep {
  public:
    static constexpr std::size_t kStep = 8;

    /// Calls visit(index) for the next few of `size` objects, downwards, and returns when to call again. The
    /// list may change between calls, and visit may erase its object. If calls are so rare that a round
    /// outlasts the interval, the next round is done in one call.
    template <class Visit>
    Instant take(Instant now, Duration interval, std::size_t size, Visit&& visit) {
        std::size_t step = kStep;
        if (now >= next_round_) {
            next_round_ = now + interval;
            step = left_ > 0 ? size : kStep;
            left_ = size;
        }
        for (left_ = std::min(left_, size); left_ > 0 && step > 0; --step) {
            visit(--left_);
        }
        return left_ > 0 ? now : next_round_;
    }

  private:
    Instant next_round_;
    std::size_t left_ = 0;  ///< of this round
};

}  // namespace fulmar::agent
