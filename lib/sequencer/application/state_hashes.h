/// The data structures of StateComparison: a replica's recent state hashes, how long they take to compute,
/// and when the next ones are due.
/// threads: the replica's thread.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "fulmar/time.h"
#include "sequencer/order/state_at.h"

namespace fulmar::sequencer {

/// The recent hashes of one kind, full or running, and how long such a hash takes.
struct HashSeries {
    /// The time that a hash may take for each period since the last one.
    static constexpr Duration kCheap = milliseconds(1);
    /// This many slower hashes in a row cause a warning. A busy machine delays one or two.
    static constexpr std::uint64_t kSlowCallsWarned = 4;
    /// A hash that takes this long is never taken by time, because all replicas pause at the same index.
    static constexpr Duration kCostMax = milliseconds(64);
    /// Pass it in place of a period's number to take a hash whatever it costs.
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
    /// Whether a hash is due in the period with this number. A slow hash is taken in every Nth period. N is a
    /// power of two, so that replicas of different speeds still have periods in common.
    [[nodiscard]] bool can_afford(std::uint64_t period) const {
        return period == kAtAnyCost ||
               (cost < kCostMax &&
                   period % std::bit_ceil(static_cast<std::uint64_t>(cost.ns / kCheap.ns) + 1) == 0);
    }
};

/// What Application::state_hash() has returned since the application began as this version. It shows whether
/// a snapshot without records would lose a state.
struct HashWatch {
    std::optional<std::uint64_t> of_empty{};  ///< before the application had any state
    std::uint64_t last = 0;
    bool has_changed = false;  ///< it has differed from `of_empty` at least once
    bool has_loaded_records = false;
};

/// A running hash as a snapshot stores it.
struct StoredRunningHash {
    std::uint64_t value = 0;       ///< what Application::running_hash() has returned
    std::uint64_t correction = 0;  ///< RunningState::correction
};

/// What a replica knows about its application's running hash.
struct RunningState {
    /// A full hash in the log comes from a replica that compares no running ones. This replica then takes so
    /// many full hashes by index, and as many by time.
    static constexpr int kFullHashesOwed = 2;

    bool exists = false;  ///< The last call of running_hash() did not return an empty value.
    /// It is added to the application's value, and makes up for what loads have not restored.
    std::uint64_t correction = 0;
    int full_by_index = 0;  ///< the full hashes that are still to be taken
    int full_by_time = 0;
};

/// What a replica needs to compare its state once in each period of the order's time.
struct TimedStates {
    static constexpr Duration kPeriod = seconds(15);
    /// A replica reports these hashes only after it has been live for so many periods. So one that catches
    /// up, or restarts again and again, adds nothing to the log.
    static constexpr std::uint64_t kPeriodsBeforeReporting = 3;

    /// The application's state cannot change while this stays equal.
    struct Revision {
        std::uint64_t cause = 0;
        std::int64_t rules_read = 0;
        std::uint32_t version = 0;
        bool operator==(const Revision&) const = default;
    };

    std::function<Instant()> clock{};             ///< empty: nothing is compared by time
    std::optional<Revision> hashed{};             ///< at the last call of state_hash() by time
    std::optional<Revision> reported{};           ///< at the last report by time
    std::optional<std::uint64_t> periods_live{};  ///< empty: the replica is not live yet

    [[nodiscard]] Instant now() const { return clock ? clock() : Instant{}; }
};

}  // namespace fulmar::sequencer
