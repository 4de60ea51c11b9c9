#include "sequencer/application/timers.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::sequencer {

void Timers::schedule(std::uint64_t id, std::int64_t at_ns) {
    cancel(id);
    // In a replica's Report, 0 means no deadline. A deadline of 1 is just as overdue, as every time in an
    // order is later.
    at_ns = std::clamp(at_ns, std::int64_t{1}, kNever - 1);
    by_id_.emplace(id, Entry{at_ns, at_ns <= handling_ns_ ? pass_ : 0});
    by_deadline_.emplace(at_ns, id);
    hash_.add(at_ns, id);
    update_deadline();
    FULMAR_SIM_ASSERT(by_id_.size() == by_deadline_.size(), "both indexes hold the same timers");
    FULMAR_SIM_ASSERT(deadline_ > 0 && deadline_ < kNever, "a deadline cannot be mistaken for no deadline");
}

void Timers::cancel(std::uint64_t id) {
    if (const auto found = by_id_.find(id); found != by_id_.end()) {
        remove(by_deadline_.find({found->second.at_ns, id}));
    }
}

void Timers::remove(std::pmr::set<Key>::const_iterator timer) {
    FULMAR_SIM_ASSERT(timer != by_deadline_.end(), "a timer that has an id has a deadline");
    FULMAR_SIM_ASSERT(by_id_.contains(timer->second), "a timer that has a deadline has an id");
    hash_.remove(timer->first, timer->second);
    by_id_.erase(timer->second);
    by_deadline_.erase(timer);
    update_deadline();
}

}  // namespace fulmar::sequencer
