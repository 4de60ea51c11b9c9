/// A histogram of how long a log entry takes from one stage to the next, such as from its append to its
/// commit. It times one sample at a time, so a duty cycle costs two comparisons at any load.
///
/// No sample begins while another is open, so a stall would count only once, however many clients it delays
/// (coordinated omission). To correct that, a long sample also adds the samples that would have begun
/// meanwhile at the recent rate.
/// threads: one owner.
#pragma once

#include <algorithm>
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

    /// A sample lasts until the position `follower` reaches the value that `leader` had at its start.
    void watch(std::int64_t leader, std::int64_t follower, Instant now) {
        if (follower >= awaited_) {
            record(now - since_);
        }
        if (awaited_ == kNothing && leader > follower) {
            awaited_ = leader;
            interval_ = interval_ + (now - since_ - interval_) / kSmoothing;
            since_ = now;
        }
    }
    /// Ends the open sample because the log has stopped. The wait counts, since it may have caused the stop.
    void give_up(Instant now) {
        if (awaited_ != kNothing) {
            record(now - since_);
        }
    }
    /// Drops the open sample, after a time in which watch() was not called.
    void forget() { awaited_ = kNothing; }

    /// These are not cumulative.
    [[nodiscard]] const std::array<std::int64_t, kBounds.size()>& counts() const { return counts_; }
    /// It wraps around to zero, which Prometheus takes for a restart.
    [[nodiscard]] Duration sum() const { return {static_cast<std::int64_t>(sum_ns_ & INT64_MAX)}; }

  private:
    static constexpr std::int64_t kNothing = INT64_MAX;
    static constexpr std::int64_t kSmoothing = 8;
    static constexpr std::int64_t kMissedMax = 100'000;

    void record(Duration time) {
        awaited_ = kNothing;
        std::size_t bucket = 0;
        while (time.ns > kBounds[bucket]) {
            ++bucket;
        }
        ++counts_[bucket];
        sum_ns_ += static_cast<std::uint64_t>(time.ns);
        if (time > interval_ * 2) [[unlikely]] {
            record_missed(time.ns);
        }
    }

    /// The missed samples would have taken one step, two steps, and so on.
    [[gnu::noinline]] void record_missed(std::int64_t time_ns) {
        const std::int64_t step = std::max(interval_.ns, time_ns / kMissedMax + 1);
        const std::int64_t missed = time_ns / step - 1;
        std::int64_t counted = 0;
        for (std::size_t bucket = 0; counted < missed; ++bucket) {
            const std::int64_t within = std::min(missed, kBounds[bucket] / step);
            counts_[bucket] += within - counted;
            counted = within;
        }
        sum_ns_ += static_cast<std::uint64_t>(step) * static_cast<std::uint64_t>(missed * (missed + 1) / 2);
    }

    std::int64_t awaited_ = kNothing;
    Instant since_{};
    Duration interval_ = seconds(10);  ///< between the beginnings of samples, as a moving average
    std::array<std::int64_t, kBounds.size()> counts_{};
    std::uint64_t sum_ns_ = 0;
};

}  // namespace fulmar::cluster
