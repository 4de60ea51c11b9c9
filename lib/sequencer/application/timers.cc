#include "sequencer/application/timers.h"

#include <algorithm>

namespace fulmar::sequencer {

void Timers::schedule(std::uint64_t id, std::int64_t at_ns) {
    cancel(id);
    // In a replica's Report, 0 means no deadline. A deadline of 1 is just as overdue, as every time in an
    // order is later.
    at_ns = std::clamp(at_ns, std::int64_t{1}, kNever - 1);
    by_id_.emplace(id, Entry{at_ns, at_ns <= handling_ns_ ? pass_ : 0});
    by_deadline_.emplace(at_ns, id);
    update_deadline();
}

void Timers::cancel(std::uint64_t id) {
    if (const auto found = by_id_.find(id); found != by_id_.end()) {
        remove(by_deadline_.find({found->second.at_ns, id}));
    }
}

void Timers::remove(std::pmr::set<Key>::const_iterator timer) {
    by_id_.erase(timer->second);
    by_deadline_.erase(timer);
    update_deadline();
}

}  // namespace fulmar::sequencer
