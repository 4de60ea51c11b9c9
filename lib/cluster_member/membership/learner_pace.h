/// Decides when a learner has caught up and can become a voter. If the log grows too fast for the learner to
/// catch up, this class also tells the leader when it must throttle the writing of new entries
/// (lib/decisions/0120).
/// threads: the member's thread.
/// units: positions in the log
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "fulmar/time.h"

namespace fulmar::cluster {

class LearnerPace {
  public:
    /// A learner has caught up if it lags by at most kBytesMax, or by at most kTimeMax. The second limit is
    /// needed because at a high rate even a voter lags by more bytes.
    static constexpr std::int64_t kBytesMax = 1 << 20;
    static constexpr Duration kTimeMax = milliseconds(100);
    /// The learner's speed is compared with the log's over this time.
    static constexpr Duration kPeriod = seconds(1);
    /// The log does not wait for a learner that has acknowledged nothing for this long.
    static constexpr Duration kStallMax = milliseconds(500);

    /// Takes a sample of the learner's progress. `acknowledged` is negative until the learner has answered.
    void watch(std::int64_t acknowledged, std::int64_t log_end, Instant now) {
        const Sample sample{acknowledged, log_end, now};
        if (acknowledged < 0 || last_.acknowledged < 0) {
            round_ = period_ = last_ = sample;
            return;
        }
        if (acknowledged > last_.acknowledged) {
            moved_at_ = now;
        }
        last_ = sample;
        if (acknowledged >= round_.log_end) {
            was_quick_ = now - round_.at <= kTimeMax;
            round_ = sample;
        }
        if (slowed_from_ && (has_caught_up() || now - moved_at_ >= kStallMax)) {
            slowed_from_ = sample;  // Bytes that are appended meanwhile must not cause a long wait later.
        }
        if (now - period_.at >= kPeriod) {
            const std::int64_t copied = acknowledged - period_.acknowledged;
            const std::int64_t appended = log_end - period_.log_end;
            if (!slowed_from_ && copied > 0 && appended > copied - copied / 8 && !has_caught_up()) {
                slowed_from_ = sample;
            }
            period_ = sample;
        }
    }
    /// Stops throttling the log, because the cluster no longer depends on this learner.
    void stop_slowing() { slowed_from_.reset(); }

    [[nodiscard]] bool has_caught_up() const {
        return last_.acknowledged >= std::max(last_.log_end - kBytesMax, std::int64_t{0}) ||
               (was_quick_ && last_.at - round_.at <= kTimeMax);
    }
    /// Whether the log is throttled to half the learner's speed. That begins when the log grows about as fast
    /// as the learner copies it, or faster.
    [[nodiscard]] bool slows_log() const { return slowed_from_.has_value(); }
    /// Whether the throttled log has used up its allowance, and must wait for the learner.
    [[nodiscard]] bool holds_log() const {
        return slowed_from_ &&
               last_.log_end - slowed_from_->log_end > (last_.acknowledged - slowed_from_->acknowledged) / 2;
    }

  private:
    struct Sample {
        std::int64_t acknowledged = -1;
        std::int64_t log_end = 0;
        Instant at{};
    };

    Sample last_;
    Instant moved_at_{};
    // The start of the present round, which ends when the learner reaches this sample's log_end.
    Sample round_;
    bool was_quick_ = false;  // The last round took at most kTimeMax.
    Sample period_;
    std::optional<Sample> slowed_from_;
};

}  // namespace fulmar::cluster
