/// A replica keeps these records to compare its state with other replicas.
///
/// Replicas record a hash at each multiple of their interval, and after the first log entry in each period of
/// the order's time (lib/decisions/0088). A hash is running if it comes from Application::running_hash(), and
/// full if it comes from state_hash() (lib/decisions/0093). A replica may leave out any hash, because it
/// ignores a logged one that it has not recorded.
/// threads: the replica's.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <functional>
#include <optional>

#include "fulmar/time.h"
#include "sequencer/order/state_at.h"

namespace fulmar::sequencer {

/// A replica tracks here whether its state equals the group's (lib/decisions/0089).
struct StateTrust {
    bool has_acceptance = false;
    bool is_overruled = false;    ///< It has yielded over a difference, and no state has been equal since.
    std::uint64_t equal_at = 0;   ///< the last index at which its state agreed with another replica's
    std::uint64_t last_sent = 0;  ///< the index of its last snapshot for the members
    std::uint64_t last_kept = 0;  ///< the index of its last snapshot that the members have kept

    void on_equal(std::uint64_t index) {
        equal_at = std::max(equal_at, index);
        is_overruled = false;
    }
};

/// The recent hashes of one kind, and what they cost.
struct HashSeries {
    /// A hash may take this long for each period since the last one.
    static constexpr Duration kCheap = milliseconds(1);
    /// So many slower ones in a row cause a warning. A busy machine delays one or two.
    static constexpr std::uint64_t kSlowCallsWarned = 4;
    /// All replicas pause at the same index, so a slower hash is never taken by time.
    static constexpr Duration kCostMax = milliseconds(64);
    /// It takes the place of a period for a hash that is taken whatever it costs.
    static constexpr std::uint64_t kAtAnyCost = UINT64_MAX;
    /// A hash is compared when it appears in the log, which may be many short intervals later.
    static constexpr std::size_t kKept = 64;

    std::array<StateAt, kKept> states{};
    std::size_t recorded = 0;
    std::uint64_t last_compared = 0;  ///< the last index whose hash was compared with the log's
    Duration cost{};                  ///< the lower of the last two, since the thread may have been preempted
    Duration last_cost{};
    std::uint64_t calls = 0;
    std::uint64_t slow_calls = 0;  ///< in a row
    bool has_warned = false;

    [[nodiscard]] const StateAt& newest() const { return states[recorded % kKept]; }
    const StateAt& add(const StateAt& state) { return states[++recorded % kKept] = state; }
    void note_cost(Duration taken) {
        cost = std::max(Duration{}, calls++ == 0 ? taken : std::min(taken, last_cost));
        last_cost = taken;
        slow_calls = taken > kCheap ? slow_calls + 1 : 0;
    }
    /// The strides are powers of two, so that replicas of different speeds still meet.
    [[nodiscard]] bool can_afford(std::uint64_t period) const {
        return period == kAtAnyCost ||
               (cost < kCostMax &&
                   period % std::bit_ceil(static_cast<std::uint64_t>(cost.ns / kCheap.ns) + 1) == 0);
    }
};

struct StoredRunningHash {
    std::uint64_t value = 0;       ///< what the application has returned
    std::uint64_t correction = 0;  ///< RunningState::correction
};

struct RunningState {
    /// After a full hash in the log, a replica takes full ones too: so many by index, and as many by time.
    static constexpr int kFullHashesOwed = 2;

    bool exists = false;  ///< The application's last answer was not empty.
    /// It is added to the application's value. It makes up for what loads have not restored.
    std::uint64_t correction = 0;
    int full_by_index = 0;
    int full_by_time = 0;
};

struct TimedStates {
    static constexpr Duration kPeriod = seconds(15);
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
    std::optional<Mark> hashed{};      ///< at the last call of state_hash() by time
    std::optional<Mark> told{};
    std::optional<std::uint64_t> periods_live{};

    [[nodiscard]] Instant now() const { return clock ? clock() : Instant{}; }
};

}  // namespace fulmar::sequencer
