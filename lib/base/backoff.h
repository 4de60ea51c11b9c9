/// A wait that doubles after each failed attempt, up to a limit. It reads no clock and draws no random
/// number.
/// threads: one owner.
#pragma once

#include <cstddef>

#include "fulmar/time.h"

namespace fulmar::base {

class Backoff {
  public:
    /// The first wait is `first` even if that is above `longest`. A first wait of zero stays zero.
    constexpr Backoff(Duration first, Duration longest) : first_(first), longest_(longest), wait_(first) {}

    /// The current wait.
    [[nodiscard]] constexpr Duration wait() const { return wait_; }
    /// Doubles the wait, up to the limit.
    constexpr void lengthen() { wait_ = doubled(wait_); }
    /// Returns the current wait, and lengthens the one after it.
    [[nodiscard]] constexpr Duration next() {
        const Duration current = wait_;
        lengthen();
        return current;
    }
    /// Goes back to the first wait.
    constexpr void reset() { wait_ = first_; }

    /// The first wait, lengthened `failures` times. For callers that count their failures anyway.
    [[nodiscard]] constexpr Duration wait_after(std::size_t failures) const {
        Duration result = first_;
        for (; failures > 0 && result != longest_; --failures) {
            result = doubled(result);
        }
        return result;
    }

  private:
    /// Compares before it multiplies, so that no limit makes it overflow.
    [[nodiscard]] constexpr Duration doubled(Duration duration) const {
        return duration > longest_ - duration ? longest_ : duration * 2;
    }

    Duration first_;
    Duration longest_;
    Duration wait_;
};

}  // namespace fulmar::base
