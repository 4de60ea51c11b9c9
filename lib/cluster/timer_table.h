/// The timers of all services: a part of the replicated state. The log names a timer by a number that no
/// other scheduling has, so that a firing which was under way when its timer was moved or cancelled finds
/// nothing.
///
/// Which of them the leader has already taken to fire is its own affair and not replicated.
/// threads: one owner.  Timers that come and go take no memory from the system.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory_resource>
#include <optional>
#include <set>
#include <utility>

namespace fulmar::cluster {

class TimerTable {
  public:
    struct Timer {
        std::int64_t number = 0;
        std::size_t service = 0;
        std::int64_t id = 0;  ///< the service's own
        std::int64_t deadline_ns = 0;

        bool operator==(const Timer&) const = default;
    };

    TimerTable() = default;
    TimerTable(const TimerTable&) = delete;
    TimerTable& operator=(const TimerTable&) = delete;

    /// Moves it if it is there.
    void schedule(std::size_t service, std::int64_t id, std::int64_t deadline_ns);
    /// False: it is not scheduled.
    bool cancel(std::size_t service, std::int64_t id) { return remove(service, id).has_value(); }
    std::optional<Timer> remove(std::size_t service, std::int64_t id);
    /// Removes the one that the log names. Nothing: it was cancelled or moved meanwhile.
    std::optional<Timer> fire(std::int64_t number);

    /// The number of one that is due and was not taken yet; the earliest, of equals the first scheduled.
    std::optional<std::int64_t> take_due(std::int64_t time_ns);
    /// The earliest deadline of those that were not taken yet.
    [[nodiscard]] std::optional<std::int64_t> next_deadline_ns() const {
        return waiting_.empty() ? std::nullopt : std::optional(waiting_.begin()->first);
    }
    /// Those taken and not fired are due again.
    void forget_taken() { waiting_.merge(taken_); }

    [[nodiscard]] std::size_t size() const { return timers_.size(); }
    /// The next timer's.
    [[nodiscard]] std::int64_t next_number() const { return next_number_; }
    /// The first whose number is not less: snapshots go through them in that order.
    [[nodiscard]] const Timer* find_from(std::int64_t number) const;
    /// From a snapshot, before any timer of it.
    void restore_next_number(std::int64_t number) { next_number_ = number; }
    /// False: it cannot be: one of this table has its number or its id, or its number is still to be given.
    [[nodiscard]] bool restore(const Timer& timer);

  private:
    using Order = std::pair<std::int64_t, std::int64_t>;  // deadline, number
    using Name = std::pair<std::size_t, std::int64_t>;    // service, id

    void add(const Timer& timer);

    std::pmr::unsynchronized_pool_resource memory_;
    std::int64_t next_number_ = 1;
    std::pmr::map<std::int64_t, Timer> timers_{&memory_};  // by number
    std::pmr::map<Name, std::int64_t> numbers_{&memory_};
    std::pmr::set<Order> waiting_{&memory_};  // to be taken
    std::pmr::set<Order> taken_{&memory_};
};

}  // namespace fulmar::cluster
