/// An application's timers. They fire by the order's time, so every replica fires them between the same two
/// messages.
/// threads: one owner. A new timer reuses the memory of those that have fired or were cancelled.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory_resource>
#include <set>
#include <utility>

#include "fulmar/running_hash.h"

namespace fulmar::sequencer {

class Timers {
  public:
    /// The deadline when there is no timer.
    static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

    Timers() = default;
    Timers(const Timers&) = delete;
    Timers& operator=(const Timers&) = delete;

    /// Moves the deadline if the timer exists.
    void schedule(std::uint64_t id, std::int64_t at_ns);
    void cancel(std::uint64_t id);
    /// The earliest deadline, or kNever.
    [[nodiscard]] std::int64_t deadline() const { return deadline_; }

    /// Calls handler(id, deadline) for each timer that is due at this time, sorted by (deadline, id). A timer
    /// is removed before its call. The handler may schedule and cancel timers. One that it schedules at or
    /// before the deadline being handled waits for the next call of fire().
    template <class Handler>
    void fire(std::int64_t time_ns, Handler&& handler) {
        ++pass_;
        for (auto next = by_deadline_.begin(); next != by_deadline_.end() && next->first <= time_ns;) {
            const Key key = *next;
            remove(next);
            handling_ns_ = key.first;
            handler(key.second, key.first);
            next = by_deadline_.upper_bound(key);
            while (next != by_deadline_.end() && by_id_.find(next->second)->second.skipped_pass == pass_) {
                ++next;
            }
        }
        handling_ns_ = kNotFiring;
    }

    /// A timer's deadline and its id.
    using Key = std::pair<std::int64_t, std::uint64_t>;
    [[nodiscard]] const std::pmr::set<Key>& all() const { return by_deadline_; }
    /// The running hash of all().
    [[nodiscard]] std::uint64_t hash() const { return hash_.value(); }

  private:
    struct Entry {
        std::int64_t at_ns = 0;
        std::uint64_t skipped_pass = 0;  // it does not fire in this call of fire()
    };
    static constexpr std::int64_t kNotFiring = std::numeric_limits<std::int64_t>::min();

    void remove(std::pmr::set<Key>::const_iterator timer);
    void update_deadline() { deadline_ = by_deadline_.empty() ? kNever : by_deadline_.begin()->first; }

    std::pmr::unsynchronized_pool_resource memory_;
    std::pmr::map<std::uint64_t, Entry> by_id_{&memory_};
    std::pmr::set<Key> by_deadline_{&memory_};
    std::int64_t deadline_ = kNever;
    std::int64_t handling_ns_ = kNotFiring;
    std::uint64_t pass_ = 0;
    RunningHash hash_;
};

}  // namespace fulmar::sequencer
