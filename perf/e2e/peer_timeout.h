/// How long one end of a measurement waits for the other. Time in which this process did not run is not
/// counted: when the machine stands still, the other end and the drivers stand still too.
/// threads: one.
#pragma once

#include <algorithm>

#include "fulmar/time.h"

namespace fulmar::perf {

class PeerTimeout {
  public:
    explicit PeerTimeout(double timeout_s) : timeout_{static_cast<std::int64_t>(timeout_s * 1e9)} {}

    /// The other end has done something.
    void renew(Instant now) {
        waited_ = {};
        looked_ = now;
    }
    /// Call it in each round of waiting, after the first renew().
    [[nodiscard]] bool has_run_out(Instant now) {
        waited_ = waited_ + std::min(now - looked_, kRoundMax);
        looked_ = now;
        return waited_ > timeout_;
    }

  private:
    static constexpr Duration kRoundMax = milliseconds(100);

    Duration timeout_;
    Duration waited_;
    Instant looked_;
};

}  // namespace fulmar::perf
