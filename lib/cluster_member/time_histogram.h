/// Measures how long one position of the log takes to follow another, such as commit after append. It follows
/// one position at a time, so a turn costs two comparisons however much the log carries.
/// threads: one owner.
#pragma once

#include <array>
#include <cstdint>

#include "fulmar/time.h"

namespace fulmar::cluster {

class TimeHistogram {
  public:
    /// The buckets' upper bounds.  units: ns
    static constexpr std::array<std::int64_t, 14> kBounds{25'000, 50'000, 100'000, 250'000, 500'000,
        1'000'000, 2'500'000, 5'000'000, 10'000'000, 25'000'000, 100'000'000, 250'000'000, 1'000'000'000,
        INT64_MAX};

    /// `follower` has come so far, and has to come to `leader`.
    void watch(std::int64_t leader, std::int64_t follower, Instant now) {
        if (follower >= awaited_) {
            record(now - since_);
        }
        if (awaited_ == kNothing && leader > follower) {
            awaited_ = leader;
            since_ = now;
        }
    }
    /// The position that is awaited may never come, because the log was stopped.
    void forget() { awaited_ = kNothing; }

    /// These are not cumulative.
    [[nodiscard]] const std::array<std::int64_t, kBounds.size()>& counts() const { return counts_; }
    [[nodiscard]] Duration sum() const { return sum_; }

  private:
    static constexpr std::int64_t kNothing = INT64_MAX;

    void record(Duration time) {
        awaited_ = kNothing;
        std::size_t bucket = 0;
        while (time.ns > kBounds[bucket]) {
            ++bucket;
        }
        ++counts_[bucket];
        sum_ = sum_ + time;
    }

    std::int64_t awaited_ = kNothing;
    Instant since_{};
    std::array<std::int64_t, kBounds.size()> counts_{};
    Duration sum_{};
};

}  // namespace fulmar::cluster
