/// Replicas compare their states by time too: after the first log entry in each period of the order's time
/// (lib/decisions/0088). A replica may leave out any period, because it ignores a hash that it has not
/// recorded.
/// threads: the replica's.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <optional>

#include "fulmar/time.h"

namespace fulmar::sequencer {

/// A replica tracks here whether its state equals the group's (lib/decisions/0089).
struct StateTrust {
    bool has_acceptance = false;
    bool is_overruled = false;    ///< It has yielded over a difference, and no state has been equal since.
    std::uint64_t equal_at = 0;   ///< the index of its last equal comparison
    std::uint64_t last_kept = 0;  ///< the index of its last snapshot that the members have kept

    void on_equal(std::uint64_t index) {
        equal_at = std::max(equal_at, index);
        is_overruled = false;
    }
};

struct TimedStates {
    static constexpr Duration kPeriod = seconds(15);
    /// A hash may take this long for each period since the last one.
    static constexpr Duration kCheap = milliseconds(1);
    /// All replicas pause at the same index, so a slower hash is never taken by time.
    static constexpr Duration kCostMax = milliseconds(64);
    /// A replica that catches up, or restarts again and again, puts no hashes into the log.
    static constexpr std::uint64_t kPeriodsBeforeTelling = 3;

    /// The application's state can change only with one of these.
    struct Mark {
        std::uint64_t cause = 0;
        std::int64_t rules_read = 0;
        std::uint32_t version = 0;
        bool operator==(const Mark&) const = default;
    };

    std::function<Instant()> clock{};  ///< empty: nothing is compared by time
    Duration cost{};  ///< the lower of the last two, since the thread may have been preempted
    std::optional<Duration> last_cost{};
    std::optional<Mark> hashed{};
    std::optional<Mark> told{};
    std::optional<std::uint64_t> periods_live{};

    void note_cost(Duration taken) {
        cost = std::max(Duration{}, std::min(taken, last_cost.value_or(taken)));
        last_cost = taken;
    }
    /// The strides are powers of two, so that replicas of different speeds still meet.
    [[nodiscard]] bool can_afford(std::uint64_t period) const {
        return cost < kCostMax &&
               period % std::bit_ceil(static_cast<std::uint64_t>(cost.ns / kCheap.ns) + 1) == 0;
    }
};

}  // namespace fulmar::sequencer
