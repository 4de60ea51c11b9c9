/// Chooses the objects whose life cycle the conductor checks in a call. It takes some in turn, so that a call
/// stays short, however many there are.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "fulmar/time.h"

namespace fulmar::agent {

class Turns {
  public:
    /// So many objects all have a turn in each period.
    static constexpr std::int64_t kFew = 16;
    static constexpr Duration kPeriod = milliseconds(1);

    /// Calls visit(index) for the objects whose turn has come since the last call, and visit may erase() that
    /// one. Turns are evenly spaced in time, so frequent calls are short. No call takes more than one
    /// period's.
    template <class Object, class Visit>
    void take(Instant now, const std::vector<Object>& objects, Visit&& visit) {
        const auto size = static_cast<std::int64_t>(objects.size());
        const std::int64_t per_period = std::min(size, std::clamp(size / kPeriodsPerRound, kFew, kAtMost));
        credit_ += std::min(now - called_, kPeriod).ns * per_period;
        called_ = now;
        for (; credit_ >= kPeriod.ns; credit_ -= kPeriod.ns) {
            next_ = next_ > 0 && next_ <= objects.size() ? next_ - 1 : objects.size() - 1;
            visit(next_);
        }
    }

    /// Erases the object that is being visited. The last one takes its place: turns go downwards, so that one
    /// has had its turn in this round or is new.
    template <class Object>
    static void erase(std::vector<Object>& objects, std::size_t index) {
        std::swap(objects[index], objects.back());
        objects.pop_back();
    }

  private:
    /// Each object has a turn within so many periods, unless that takes more than kAtMost turns in a period.
    static constexpr std::int64_t kPeriodsPerRound = 100;
    static constexpr std::int64_t kAtMost = 64;

    Instant called_;
    std::int64_t credit_ = 0;  ///< a turn costs kPeriod.ns of it
    std::size_t next_ = 0;     ///< the last one that had its turn
};

}  // namespace fulmar::agent
