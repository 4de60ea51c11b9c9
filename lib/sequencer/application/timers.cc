#include "sequencer/application/timers.h"

#include <algorithm>

namespace fulmar::sequencer {

void Timers::schedule(std::uint64_t id, std::int64_t at_ns) {
    cancel(id);
    // 0 stands for no deadline where replicas tell theirs. Every time of an order is later than 1.
    at_ns = std::clamp(at_ns, std::int64_t{1}, kNever - 1);
    by_id_.emplace(id, Entry{at_ns, at_ns <= handling_ns_ ? pass_ : 0});
    waiting_.emplace(at_ns, id);
    on_changed();
}

void Timers::cancel(std::uint64_t id) {
    if (const auto found = by_id_.find(id); found != by_id_.end()) {
        remove(waiting_.find({found->second.at_ns, id}));
    }
}

void Timers::remove(std::pmr::set<Key>::const_iterator timer) {
    by_id_.erase(timer->second);
    waiting_.erase(timer);
    on_changed();
}

}  // namespace fulmar::sequencer
