/// Remembers when a growing position had which value, which turns a lag in bytes into a lag in time.
/// threads: one owner.
/// bounds: it keeps 64 marks. When it is full it drops every second one, so old times become coarser.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "fulmar/time.h"

namespace fulmar::metrics {

/// A follower counts as behind when it lacks data that existed at the previous reading, a second ago.
inline constexpr Duration kBehindAfter = milliseconds(900);

/// Returns how far `head` is ahead of `tail`. A negative position means that it is unknown, and counts as 0.
[[nodiscard]] constexpr std::int64_t lead_of(std::int64_t head, std::int64_t tail) {
    const std::int64_t from = std::max(tail, std::int64_t{0});
    return head > from ? head - from : 0;
}

/// Returns by how much a counter has grown per second.
[[nodiscard]] constexpr double rate_of(std::int64_t now, std::int64_t before, Duration interval) {
    return interval.ns <= 0
               ? 0
               : static_cast<double>(lead_of(now, before)) * 1e9 / static_cast<double>(interval.ns);
}

class Trail {
  public:
    /// Returns for how long the oldest data between `tail` and `head` has been there, at least.
    Duration lag(Instant now, std::int64_t head, std::int64_t tail) {
        std::erase_if(marks_, [&](const Mark& mark) { return mark.head <= tail || mark.head > head; });
        if (marks_.size() == kMarksMax) {
            for (std::size_t i = 1; i < kMarksMax / 2; ++i) {
                marks_[i] = marks_[2 * i];
            }
            marks_.resize(kMarksMax / 2);
        }
        if (head > (marks_.empty() ? tail : marks_.back().head)) {
            marks_.push_back({now, head});
        }
        return marks_.empty() ? Duration{} : now - marks_.front().time;
    }

  private:
    static constexpr std::size_t kMarksMax = 64;
    struct Mark {
        Instant time;
        std::int64_t head = 0;
    };

    std::vector<Mark> marks_;
};

}  // namespace fulmar::metrics
