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

bool Replica::record_cheaply(std::uint64_t period, std::uint64_t index) {
    // state_hash may call take_snapshot, which must then be at its beginning.
    if (!timed_.clock || !may_write() || has_unfinished_snapshot_ || !timed_.can_afford(period) ||
        index <= states_[newest_state_].index) {
        return false;
    }
    const TimedStates::Mark mark{cause_, rules_read_, version_};
    if (timed_.hashed != mark &&
        !try_marked(Callback::kStateHash, index, "state_hash", [this] { (void)sample_state(); })) {
        has_unfinished_snapshot_ = true;  // The next snapshot reports the throw.
        return false;
    }
    timed_.hashed = mark;
    newest_state_ = (newest_state_ + 1) % kStatesKept;
    states_[newest_state_] = {index, hash_with(hash_watch_.last), version_};
    return true;
}

void Replica::on_kept(const KeptSnapshot& snapshot, const OrderState& order) {
    if (snapshot.application != application_id_ || snapshot.version != version_ || source_ == 0 ||
        hand_over_ || comparison_ != nullptr) {
        return;
    }
    const bool is_own = snapshot_calls_.returned_at == snapshot.place.index;
    trust_.last_kept = is_own ? snapshot.place.index : trust_.last_kept;
    if (!record_cheaply(0, order.index()) || is_yielding()) {
        return;
    }
    const bool is_equal = states_[newest_state_].hash == snapshot.state_hash;
    if (is_equal && !is_own) {
        trust_.on_equal(order.index());
    }
    // The first hash in the log counts, so a majority must not leave the word to the one that differs.
    if (timed_.periods_live && !trust_.is_overruled &&
        (!is_equal || order.find(source_)->writers.size() > 2)) {
        told_state_ = states_[newest_state_];
    }
}

void Replica::on_joined(const SourceState& source, std::uint64_t index) {
    const bool is_due =
        source.id == source_ && source.writers.size() > 1 && trust_.has_acceptance && !hand_over_;
    if (is_due && record_cheaply(0, index) && !is_yielding() && !trust_.is_overruled) {
        told_state_ = states_[newest_state_];
    }
}

void Replica::on_period(std::uint64_t period, std::uint64_t index) {
    if (timed_.periods_live) {
        ++*timed_.periods_live;
    }
    if (record_cheaply(period, index) && timed_.periods_live >= TimedStates::kPeriodsBeforeTelling &&
        std::exchange(timed_.told, timed_.hashed) != timed_.hashed) {
        told_state_ = states_[newest_state_];
    }
}

}  // namespace fulmar::sequencer
