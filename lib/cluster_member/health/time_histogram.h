/// Histograms of how long a log entry takes from one stage to the next, such as from its append to its
/// commit. They time one sample at a time, so a duty cycle costs two comparisons at any load.
///
/// No sample begins while another is open, so a stall would count only once, however many clients it delays
/// (coordinated omission). To correct that, a long sample also adds the samples that would have begun
/// meanwhile at the recent rate.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "fulmar/time.h"

namespace fulmar::cluster {

/// Few buckets, so that each can have a counter.
struct CoarseBuckets {
    /// The buckets' upper bounds.  units: ns
    static constexpr std::array<std::int64_t, 14> kBounds{25'000, 50'000, 100'000, 250'000, 500'000,
        1'000'000, 2'500'000, 5'000'000, 10'000'000, 25'000'000, 100'000'000, 250'000'000, 1'000'000'000,
        INT64_MAX};

    [[nodiscard]] static std::size_t index_of(Duration time) {
        std::size_t bucket = 0;
        while (time.ns > kBounds[bucket]) {
            ++bucket;
        }
        return bucket;
    }
};

/// Eight buckets for each doubling from 1 us to 68 s. So a bucket's middle is within 7 % of all its times.
struct FineBuckets {
    static constexpr std::size_t kPerOctave = 8;
    static constexpr std::int64_t kNarrowestNs = 128;
    /// The buckets' upper bounds.  units: ns
    static constexpr std::array<std::int64_t, 27 * kPerOctave + 1> kBounds = [] {
        std::array<std::int64_t, 27 * kPerOctave + 1> bounds{};
        std::int64_t bound = 0;
        for (std::size_t bucket = 0; bucket < bounds.size(); ++bucket) {
            bound += kNarrowestNs << (std::max(bucket / kPerOctave, std::size_t{1}) - 1);
            bounds[bucket] = bound;
        }
        bounds.back() = INT64_MAX;
        return bounds;
    }();

    [[nodiscard]] static std::size_t index_of(Duration time) {
        const auto units = static_cast<std::size_t>(std::max(time.ns - 1, std::int64_t{0}) / kNarrowestNs);
        const auto doublings = static_cast<std::size_t>(std::bit_width(units / (2 * kPerOctave)));
        return std::min(doublings * kPerOctave + (units >> doublings), kBounds.size() - 1);
    }
};

/// The recent rate at which samples begin.
class SamplePace {
  public:
    void on_begin(Instant now) {
        interval_ = interval_ + (now - since_ - interval_) / kSmoothing;
        since_ = now;
    }
    /// When the last sample began.
    [[nodiscard]] Instant since() const { return since_; }
    /// The time between the beginnings of samples, as a moving average.
    [[nodiscard]] Duration interval() const { return interval_; }

  private:
    static constexpr std::int64_t kSmoothing = 8;

    Instant since_{};
    Duration interval_ = seconds(10);
};

/// Counts samples by their times, with the estimate for stalls.
template <class Buckets>
class TimeCounts {
  public:
    using Counts = std::array<std::int64_t, Buckets::kBounds.size()>;

    void record(Duration time, const SamplePace& pace) {
        const std::size_t bucket = Buckets::index_of(time);
        ++counts_[bucket];
        ++count_;
        begin_ = std::min(begin_, bucket);
        end_ = std::max(end_, bucket + 1);
        sum_ns_ += static_cast<std::uint64_t>(time.ns);
        if (time > pace.interval() * 2) [[unlikely]] {
            record_missed(time.ns, pace.interval());
        }
    }
    /// Removes the samples of an earlier copy.
    void subtract(const TimeCounts& older) {
        for (std::size_t bucket = older.begin_; bucket < older.end_; ++bucket) {
            counts_[bucket] -= older.counts_[bucket];
        }
        count_ -= older.count_;
        sum_ns_ -= older.sum_ns_;
    }

    /// These are not cumulative.
    [[nodiscard]] const Counts& counts() const { return counts_; }
    [[nodiscard]] std::int64_t count() const { return count_; }
    /// It wraps around to zero, which Prometheus takes for a restart.
    [[nodiscard]] Duration sum() const { return {static_cast<std::int64_t>(sum_ns_ & INT64_MAX)}; }

    /// Returns the time below which each share of the samples lies, by interpolation within its bucket. The
    /// times are all 0 without samples, and otherwise above 0.
    /// shares: ascending, and between 0 and 1.
    template <std::size_t N>
    [[nodiscard]] std::array<Duration, N> quantiles(const std::array<double, N>& shares) const {
        std::array<Duration, N> times{};
        const auto all = static_cast<double>(count());
        std::size_t bucket = begin_;
        std::int64_t before = 0;
        for (std::size_t i = 0; i < N && all > 0; ++i) {
            const double rank = shares[i] * all;
            for (const auto wanted = static_cast<std::int64_t>(std::ceil(rank));
                 before + counts_[bucket] < wanted;) {
                before += counts_[bucket++];
            }
            const std::int64_t low = bucket == 0 ? 1 : Buckets::kBounds[bucket - 1];
            const std::int64_t high = bucket + 1 == counts_.size() ? low : Buckets::kBounds[bucket];
            const double within = (rank - static_cast<double>(before)) / static_cast<double>(counts_[bucket]);
            times[i] = {low + static_cast<std::int64_t>(within * static_cast<double>(high - low))};
        }
        return times;
    }

  private:
    static constexpr std::int64_t kMissedMax = 100'000;

    /// The missed samples would have taken one step, two steps, and so on.
    [[gnu::noinline]] void record_missed(std::int64_t time_ns, Duration interval) {
        const std::int64_t step = std::max(interval.ns, time_ns / kMissedMax + 1);
        const std::int64_t missed = time_ns / step - 1;
        std::int64_t counted = 0;
        for (std::size_t bucket = 0; counted < missed; ++bucket) {
            const std::int64_t within = std::min(missed, Buckets::kBounds[bucket] / step);
            counts_[bucket] += within - counted;
            counted = within;
        }
        count_ += counted;
        begin_ = std::min(begin_, Buckets::index_of(Duration{step}));
        sum_ns_ += static_cast<std::uint64_t>(step) * static_cast<std::uint64_t>(missed * (missed + 1) / 2);
    }

    Counts counts_{};
    std::int64_t count_ = 0;
    // The buckets outside this range are empty.
    std::size_t begin_ = Buckets::kBounds.size();
    std::size_t end_ = 0;
    std::uint64_t sum_ns_ = 0;
};

/// Samples how long one position takes to follow another.
class TimeHistogram {
  public:
    static constexpr auto kBounds = CoarseBuckets::kBounds;

    /// A sample lasts until the position `follower` reaches the value that `leader` had at its start.
    void watch(std::int64_t leader, std::int64_t follower, Instant now) {
        if (follower >= awaited_) {
            end_sample(now);
        }
        if (awaited_ == kNothing && leader > follower) {
            awaited_ = leader;
            pace_.on_begin(now);
        }
    }
    /// Ends the open sample because the log has stopped. The wait counts, since it may have caused the stop.
    void give_up(Instant now) {
        if (awaited_ != kNothing) {
            end_sample(now);
        }
    }
    /// Drops the open sample, after a time in which watch() was not called.
    void forget() { awaited_ = kNothing; }

    [[nodiscard]] const TimeCounts<CoarseBuckets>::Counts& counts() const { return times_.counts(); }
    [[nodiscard]] Duration sum() const { return times_.sum(); }
    [[nodiscard]] Duration last() const { return last_; }

  private:
    static constexpr std::int64_t kNothing = INT64_MAX;

    void end_sample(Instant now) {
        awaited_ = kNothing;
        last_ = now - pace_.since();
        times_.record(last_, pace_);
    }

    std::int64_t awaited_ = kNothing;
    Duration last_{};
    SamplePace pace_;
    TimeCounts<CoarseBuckets> times_;
};

}  // namespace fulmar::cluster
