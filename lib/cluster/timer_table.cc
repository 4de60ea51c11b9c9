#include "cluster/timer_table.h"

namespace fulmar::cluster {

void TimerTable::schedule(std::size_t service, std::int64_t id, std::int64_t deadline_ns) {
    (void)cancel(service, id);
    add({.number = next_number_++, .service = service, .id = id, .deadline_ns = deadline_ns});
}

std::optional<TimerTable::Timer> TimerTable::remove(std::size_t service, std::int64_t id) {
    const auto found = numbers_.find({service, id});
    return found != numbers_.end() ? fire(found->second) : std::nullopt;
}

std::optional<TimerTable::Timer> TimerTable::fire(std::int64_t number) {
    const auto found = timers_.find(number);
    if (found == timers_.end()) {
        return std::nullopt;
    }
    const Timer timer = found->second;
    timers_.erase(found);
    numbers_.erase({timer.service, timer.id});
    waiting_.erase({timer.deadline_ns, number});
    taken_.erase({timer.deadline_ns, number});
    return timer;
}

std::optional<std::int64_t> TimerTable::take_due(std::int64_t time_ns) {
    if (waiting_.empty() || waiting_.begin()->first > time_ns) {
        return std::nullopt;
    }
    const std::int64_t number = waiting_.begin()->second;
    taken_.insert(waiting_.extract(waiting_.begin()));
    return number;
}

const TimerTable::Timer* TimerTable::find_from(std::int64_t number) const {
    const auto found = timers_.lower_bound(number);
    return found == timers_.end() ? nullptr : &found->second;
}

bool TimerTable::restore(const Timer& timer) {
    if (timer.number <= 0 || timer.number >= next_number_ || timers_.contains(timer.number) ||
        numbers_.contains({timer.service, timer.id})) {
        return false;
    }
    add(timer);
    return true;
}

void TimerTable::add(const Timer& timer) {
    timers_.emplace(timer.number, timer);
    numbers_.emplace(Name{timer.service, timer.id}, timer.number);
    waiting_.emplace(timer.deadline_ns, timer.number);
}

}  // namespace fulmar::cluster
