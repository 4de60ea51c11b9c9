#include "sequencer/application/timed_states.h"

#include "sequencer/application/application_host.h"

namespace fulmar::sequencer {

void ApplicationHost::begin_period() {
    const std::int64_t period = order_.time_ns() / TimedStates::kPeriod.ns;
    const std::int64_t begin_ns = period * TimedStates::kPeriod.ns;
    const std::int64_t end_ns = begin_ns + std::min(TimedStates::kPeriod.ns, INT64_MAX - begin_ns);
    // The host's first entry may lie anywhere in its period.
    if (std::exchange(period_end_ns_, end_ns) != 0) {
        for (Replica* replica : running_) {
            replica->on_period(static_cast<std::uint64_t>(period), index());
        }
    }
}

void Replica::on_period(std::uint64_t period, std::uint64_t index) {
    if (timed_.periods_live) {
        ++*timed_.periods_live;
    }
    // state_hash may call take_snapshot, which must then be at its beginning.
    if (!timed_.clock || !may_write() || has_unfinished_snapshot_ || !timed_.can_afford(period) ||
        index <= states_[newest_state_].index) {
        return;
    }
    const TimedStates::Mark mark{cause_, rules_read_, version_};
    if (timed_.hashed != mark &&
        !try_marked(Callback::kStateHash, index, "state_hash", [this] { (void)sample_state(); })) {
        has_unfinished_snapshot_ = true;  // The next snapshot reports the throw.
        return;
    }
    timed_.hashed = mark;
    newest_state_ = (newest_state_ + 1) % kStatesKept;
    states_[newest_state_] = {index, hash_with(hash_watch_.last), version_};
    if (timed_.periods_live >= TimedStates::kPeriodsBeforeTelling &&
        std::exchange(timed_.told, mark) != mark) {
        told_state_ = states_[newest_state_];
    }
}

}  // namespace fulmar::sequencer
