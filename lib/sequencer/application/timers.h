/// An application's timers. They fire by the time of the order, so that every replica fires them between the
/// same two messages.
/// threads: one owner. Timers that come and go take no memory from the system.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory_resource>
#include <set>
#include <utility>

namespace fulmar::sequencer {

class Timers {
  public:
    /// The deadline when there is no timer.
    static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

    Timers() = default;
    Timers(const Timers&) = delete;
    Timers& operator=(const Timers&) = delete;

    /// Moves the timer if it is there.
    void schedule(std::uint64_t id, std::int64_t at_ns);
    void cancel(std::uint64_t id);
    /// Of the earliest.
    [[nodiscard]] std::int64_t deadline() const { return deadline_; }

    /// Calls handler(id, deadline) for all that are due at this time, in the order of (deadline, id), each
    /// gone before its call. The handler may schedule and cancel. A timer that it schedules at or before the
    /// deadline being handled waits for the next call of fire().
    template <class Handler>
    void fire(std::int64_t time_ns, Handler&& handler) {
        ++pass_;
        for (auto next = waiting_.begin(); next != waiting_.end() && next->first <= time_ns;) {
            const Key key = *next;
            remove(next);
            handling_ns_ = key.first;
            handler(key.second, key.first);
            next = waiting_.upper_bound(key);
            while (next != waiting_.end() && by_id_.find(next->second)->second.not_in == pass_) {
                ++next;
            }
        }
        handling_ns_ = kNobody;
    }

    /// (deadline, id), in that order.
    using Key = std::pair<std::int64_t, std::uint64_t>;
    [[nodiscard]] const std::pmr::set<Key>& all() const { return waiting_; }

  private:
    struct Entry {
        std::int64_t at_ns = 0;
        std::uint64_t not_in = 0;  // the pass in which it does not fire
    };
    static constexpr std::int64_t kNobody = std::numeric_limits<std::int64_t>::min();

    void remove(std::pmr::set<Key>::const_iterator timer);
    void on_changed() { deadline_ = waiting_.empty() ? kNever : waiting_.begin()->first; }

    std::pmr::unsynchronized_pool_resource memory_;
    std::pmr::map<std::uint64_t, Entry> by_id_{&memory_};
    std::pmr::set<Key> waiting_{&memory_};
    std::int64_t deadline_ = kNever;
    std::int64_t handling_ns_ = kNobody;
    std::uint64_t pass_ = 0;
};

}  // namespace fulmar::sequencer
