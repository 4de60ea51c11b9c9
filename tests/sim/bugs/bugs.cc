#include "tests/sim/bugs/bugs.h"

#include <algorithm>

namespace fulmar::sim {

bool Bugs::Placed::strikes_at(const Call& call, bool is_new) {
    if (call.callback != bug.callback || call.build > build ||
        (bug.version != 0 && bug.version != call.version)) {
        return false;
    }
    if (is_new && events.size() < bug.victims && bug.spares-- <= 0) {
        events.insert(call.event);
    }
    if (!events.contains(call.event) || (!bug.replica.empty() && bug.replica != call.replica)) {
        return false;
    }
    switch (bug.harm) {
        case Harm::kKilledOnce: return ++strikes[call.replica] == 1;
        case Harm::kLacksMemory: return ++strikes[call.replica] <= 2;
        default: return true;
    }
}

std::optional<Harm> Bugs::strike(const Call& call) {
    std::int64_t& newest = newest_[call.callback];
    const bool is_new = call.event > newest || call.callback >= sequencer::Callback::kVersion;
    newest = std::max(newest, call.event);
    for (Placed& each : bugs_) {
        if (each.strikes_at(call, is_new)) {
            const Harm harm = each.bug.harm;
            if (harm == Harm::kThrows ||
                (harm <= Harm::kLacksMemory && !deaths_.emplace(call.replica, call.event).second)) {
                witnesses_.emplace(call.replica, call.callback);
            }
            return harm;
        }
    }
    return std::nullopt;
}

bool Bugs::is_correctable() const {
    return std::ranges::any_of(bugs_, [this](const Placed& each) {
        return each.build == build_ && !each.events.empty() && each.bug.harm != Harm::kKilledOnce &&
               each.bug.harm != Harm::kLacksMemory && each.bug.harm != Harm::kShowsDrift;
    });
}

bool Bugs::is_poison(sequencer::Callback callback, std::int64_t event) const {
    return std::ranges::any_of(bugs_, [&](const Placed& each) {
        return each.bug.callback == callback && each.bug.harm <= Harm::kHangs && each.events.contains(event);
    });
}

}  // namespace fulmar::sim
