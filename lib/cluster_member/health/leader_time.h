/// The time that a leader writes into the log. It never goes back. If it is behind the quorum's clocks, it
/// jumps forward. If it is ahead, it runs 0.1 % slower instead of stopping, so that timers keep firing.
/// threads: one owner.  units: ns since 1970
#pragma once

#include <algorithm>
#include <cstdint>

#include "fulmar/time.h"

namespace fulmar::cluster {

class LeaderTime {
  public:
    [[nodiscard]] std::int64_t at(Instant now) const { return offset_ + now.ns; }
    /// Returns the time of the quorum's clocks.
    [[nodiscard]] std::int64_t quorum_at(Instant now) const { return target_ + now.ns; }
    /// Returns whether a quorum's clocks were ever known. A leader appends nothing before that.
    [[nodiscard]] bool is_known() const { return is_known_; }

    /// `offset` is the quorum's time minus the monotonic clock.
    void aim_at(std::int64_t offset) {
        target_ = offset;
        is_known_ = true;
    }
    /// Moves towards the quorum's time. A leader slews back. Any other member may jump back.
    void advance(Instant now, bool is_leader) {
        const std::int64_t slewed = offset_ - (now - advanced_).ns / kSlewShare;
        offset_ = is_leader && has_advanced_ ? std::max(target_, slewed) : target_;
        advanced_ = now;
        has_advanced_ = is_known_;
    }
    /// A new leader continues from the last time in the log, if that is later.
    void go_on_from(std::int64_t log_time_ns, Instant now) {
        offset_ = std::max(offset_, log_time_ns - now.ns);
    }

  private:
    static constexpr std::int64_t kSlewShare = 1'000;

    std::int64_t offset_ = 0;
    std::int64_t target_ = 0;
    Instant advanced_{};
    bool is_known_ = false;
    bool has_advanced_ = false;
};

}  // namespace fulmar::cluster
