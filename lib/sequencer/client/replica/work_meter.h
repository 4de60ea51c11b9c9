/// Adds up the time that a follower spends on the log, and says how much of it came after an index. A restart
/// from a snapshot of that index would take about as long.
/// threads: the follower's thread. Nothing is allocated after the construction.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <vector>

#include "fulmar/time.h"

namespace fulmar::sequencer {

class WorkMeter {
  public:
    WorkMeter() { marks_.reserve(kMarksMax); }

    void add(Duration work) { total_ = total_ + work; }
    /// All work so far was for the indexes up to this one.
    void mark(std::uint64_t index) {
        if (total_ - (marks_.empty() ? Duration{} : marks_.back().total) >= kMarkGapMin) [[unlikely]] {
            marks_.push_back({index, total_});
            thin_out();
        }
    }
    /// The result is never too low. It is too high by the work between two marks.
    [[nodiscard]] Duration after(std::uint64_t index) const {
        const auto later = std::ranges::upper_bound(marks_, index, {}, &Mark::index);
        return later == marks_.begin() ? total_ : total_ - std::prev(later)->total;
    }

  private:
    static constexpr Duration kMarkGapMin = milliseconds(10);
    static constexpr std::size_t kMarksMax = 1024;
    /// Old marks stay this share of their age apart, so a few hundred cover years.
    static constexpr std::int64_t kMarkGapShare = 16;

    struct Mark {
        std::uint64_t index = 0;
        Duration total{};
    };

    void thin_out() {
        if (marks_.size() < kMarksMax) {
            return;
        }
        std::size_t kept = 1;
        for (std::size_t i = 1; i < marks_.size(); ++i) {
            if (marks_[i].total - marks_[kept - 1].total >= (total_ - marks_[i].total) / kMarkGapShare) {
                marks_[kept++] = marks_[i];
            }
        }
        marks_.resize(kept);
    }

    Duration total_{};
    std::vector<Mark> marks_;
};

}  // namespace fulmar::sequencer
