// How a replica records the hashes of its state, and compares them with the log's (state_hashes.h).
#include <algorithm>
#include <bit>

#include "base/digest.h"
#include "base/plant.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/comparison.h"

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

std::uint64_t Replica::choose_interval(std::uint64_t usual) {
    // Each replica's hash takes an index, so a very short interval would never let the log rest.
    constexpr std::uint64_t kShortest = 1024;
    constexpr std::uint64_t kLongest = std::uint64_t{1} << 40;
    std::optional<std::uint64_t> own;
    if (const Status asked = try_call("hash_interval", [&] { own = application_.hash_interval(); });
        !asked && unconstructed_.empty()) {
        unconstructed_ = asked.error().message;
    }
    usual_interval_ = usual;
    interval_ = own ? std::bit_ceil(std::clamp(*own, kShortest, kLongest)) : usual;
    return interval_;
}

// ---- full hashes

std::uint64_t Replica::state_hash() const {
    return hash_with(application_.state_hash());
}

std::uint64_t Replica::sample_state() {
    const Instant begun = timed_.now();
    hash_watch_.last = application_.state_hash();
    const std::uint64_t hash = hash_with(hash_watch_.last);
    full_hashes_.note_cost(timed_.now() - begun);
    hash_watch_.has_changed =
        hash_watch_.has_changed || hash_watch_.last != hash_watch_.of_empty.value_or(hash_watch_.last);
    return hash;
}

void Replica::note_empty_state() {
    // A throw is reported when a snapshot or a comparison needs the hash.
    has_unfinished_snapshot_ = !try_marked(
        Callback::kStateHash, 0, "state_hash", [this] { hash_watch_.of_empty = application_.state_hash(); });
}

std::uint64_t Replica::hash_with(std::uint64_t of_application, std::uint64_t next_output) const {
    std::uint64_t hash = base::digest(next_output + yielding_.rehearsed_skew, of_application);
    for (const auto& [deadline_ns, timer] : timers_.all()) {
        hash = base::digest(timer, base::digest(static_cast<std::uint64_t>(deadline_ns), hash));
    }
    return hash;
}

const StateAt* Replica::record_full_cheaply(std::uint64_t period, std::uint64_t index) {
    // state_hash may call take_snapshot, which must then be at its beginning.
    if (has_unfinished_snapshot_ || !full_hashes_.can_afford(period) ||
        index <= full_hashes_.newest().index) {
        return nullptr;
    }
    if (const TimedStates::Mark mark{cause_, rules_read_, version_}; timed_.hashed != mark) {
        if (!try_marked(Callback::kStateHash, index, "state_hash", [this] { (void)sample_state(); })) {
            has_unfinished_snapshot_ = true;  // The next snapshot reports the throw.
            return nullptr;
        }
        timed_.hashed = mark;
        running_.full_by_time = std::max(0, running_.full_by_time - 1);
        check_cost(full_hashes_, Callback::kStateHash);
    }
    return &full_hashes_.add({index, hash_with(hash_watch_.last), version_});
}

// ---- running hashes

Result<std::optional<std::uint64_t>> Replica::sample_running(std::uint64_t index) {
    std::optional<std::uint64_t> value;
    const Instant begun = timed_.now();
    // Only an application that has the function can fail in it.
    running_.exists = true;
    FULMAR_TRY_VOID(try_marked(
        Callback::kRunningHash, index, "running_hash", [&] { value = application_.running_hash(); }));
    running_.exists = value.has_value();
    if (value) {
        running_hashes_.note_cost(timed_.now() - begun);
    }
    return value;
}

bool Replica::continue_running(const StoredRunningHash& stored) {
    const auto rebuilt = sample_running(0);
    if (!rebuilt || !*rebuilt) {
        return true;
    }
    // state_hash has shown that the state is right. So the replica goes on from the value that the others
    // have.
    running_.correction = stored.value + stored.correction - **rebuilt;
    if (**rebuilt != stored.value) {
        report(
            "has another running_hash after loading than when the snapshot was taken, so comparisons may miss "
            "a difference: update it with every change of the state, also in load_snapshot");
    }
    return **rebuilt == stored.value;
}

const StateAt* Replica::record_running(std::uint64_t index) {
    const auto value = sample_running(index);
    if (!value) {
        report_uncompared(index, value.error());
    }
    if (!value || !*value) {
        return nullptr;
    }
    check_cost(running_hashes_, Callback::kRunningHash);
    const std::uint64_t hash = base::digest(timers_.hash(),
        base::digest(outbox_.next() + yielding_.rehearsed_skew, **value + running_.correction));
    return &running_hashes_.add({index, hash, version_, true});
}

// ---- comparing

void Replica::report_uncompared(std::uint64_t index, const Error& why) const {
    report("is not compared with other replicas at index " + std::to_string(index) + ": " + why.message);
}

void Replica::check_cost(HashSeries& series, Callback callback) {
    if (series.slow_calls < HashSeries::kSlowCallsWarned || std::exchange(series.has_warned, true)) {
        return;
    }
    const char* remedy = "give it a running_hash, or a longer hash_interval";
    if (callback == Callback::kRunningHash) {
        remedy = "update that hash with each change, instead of computing it there";
    } else if (running_.exists) {
        remedy = logs_running_
                     ? "it does so only in a rehearsal, and beside replicas that have no running_hash"
                     : "run `fulmar cluster upgrade`, since running_hash needs level 4";
    }
    report("pauses for " + std::to_string(series.cost.ns / 1000) + " us in " +
           std::string(name_of(callback)) + " to compare its state: " + remedy);
}

void Replica::record_state(std::uint64_t index) {
    if (!may_write()) {
        return;
    }
    FULMAR_SIM_ASSERT(index > compared_state().index, "the state is recorded once for an index");
    const bool is_due = index % interval_ == 0;
    const bool is_usual = index % usual_interval_ == 0;
    if (const StateAt* running = is_due ? record_running(index) : nullptr; running && tells_running()) {
        told_state_ = *running;
    }
    // A short interval is meant for the running hash, if there is one.
    const bool needs_full =
        is_due && (!running_.exists || (is_usual && (!logs_running_ || running_.full_by_index > 0)));
    // A rehearsal delays nobody, and its log may be of any build.
    if (!needs_full && !(is_usual && comparison_ != nullptr)) {
        return;
    }
    running_.full_by_index = std::max(0, running_.full_by_index - 1);
    StateAt state{.index = index, .version = version_};
    if (const Status hashed =
            try_marked(Callback::kStateHash, index, "state_hash", [&] { state.hash = sample_state(); });
        !hashed) {
        return report_uncompared(index, hashed.error());
    }
    check_cost(full_hashes_, Callback::kStateHash);
    full_hashes_.add(state);
    told_state_ = tells_running() ? told_state_ : state;
}

const StateAt* Replica::record_cheaply(std::uint64_t period, std::uint64_t index) {
    if (!timed_.clock || !may_write()) {
        return nullptr;
    }
    const bool is_due = running_hashes_.can_afford(period) && index > running_hashes_.newest().index;
    const StateAt* running = is_due ? record_running(index) : nullptr;
    if (!tells_running()) {
        return record_full_cheaply(period, index);
    }
    if (running_.full_by_time > 0 || comparison_ != nullptr) {
        record_full_cheaply(period, index);
    }
    return running;
}

void Replica::on_state_hash(const StateAt& state, std::string_view by) {
    if (!state.is_running && state.version == version_) {
        running_.full_by_index = running_.full_by_time = RunningState::kFullHashesOwed;
    }
    // The first hash of a kind for an index counts as the group's, like the first copy of a message.
    HashSeries& series = state.is_running ? running_hashes_ : full_hashes_;
    const auto own = std::ranges::find(series.states, state.index, &StateAt::index);
    if (own == series.states.end() || own->version != state.version || foresight_.covers(state.index) ||
        divergence_) {
        return;
    }
    if (own->hash == state.hash && name_ != by && !is_yielding()) {
        trust_.on_equal(state.index);
    }
    if (state.index <= series.last_compared) {
        return;
    }
    series.last_compared = state.index;
    if (is_yielding()) {
        trust_.is_overruled |= own->hash != state.hash;
    } else if (comparison_ != nullptr) {
        comparison_->on_state(state.index, own->hash, state.hash);
    } else if (own->hash != state.hash) {
        diverge({.index = state.index,
            .own_digest = own->hash,
            .logged_digest = state.hash,
            .is_running = state.is_running});
    }
}

void Replica::on_outvoted(const StateAt& own, std::uint64_t of_majority) {
    if (may_write()) {
        diverge({.index = own.index, .own_digest = own.hash, .logged_digest = of_majority});
    }
}

void Replica::on_kept(const KeptSnapshot& snapshot, const OrderState& order) {
    if (snapshot.application != application_id_ || snapshot.version != version_ || source_ == 0 ||
        hand_over_ || comparison_ != nullptr) {
        return;
    }
    const bool is_own =
        trust_.last_sent == snapshot.place.index || snapshot_calls_.returned_at == snapshot.place.index;
    trust_.last_kept = is_own ? snapshot.place.index : trust_.last_kept;
    // Restarts would let a wrong snapshot replace the others' state, which is worse than a pause. An
    // application that has chosen a longer interval prefers fewer pauses.
    const std::size_t writers = order.find(source_)->writers.size();
    const bool is_owed = writers > 1 && !tells_running() && interval_ <= usual_interval_;
    const StateAt* state = record_cheaply(is_owed ? HashSeries::kAtAnyCost : 0, order.index());
    if (state == nullptr || is_yielding()) {
        return;
    }
    // The entry has no running hash, so only the snapshot's writer knows that it still has that state.
    const bool is_equal =
        state->is_running ? is_own && cause_ <= snapshot.place.index : state->hash == snapshot.state_hash;
    // A replica that has handled nothing yet may just have loaded that snapshot.
    if (is_equal && !is_own && cause_ != 0) {
        trust_.on_equal(order.index());
    }
    // The first hash in the log counts. So the snapshot's writer, whose state would spread, lets the others
    // speak. A majority must not leave the word to the one that differs either.
    const bool speaks = (writers == 1 || !is_own) && (writers > 2 || !is_equal);
    if (timed_.periods_live && !trust_.is_overruled && speaks) {
        told_state_ = *state;
    }
}

void Replica::on_joined(const SourceState& source, std::uint64_t index) {
    const bool is_due =
        source.id == source_ && source.writers.size() > 1 && trust_.has_acceptance && !hand_over_;
    const StateAt* state = is_due ? record_cheaply(0, index) : nullptr;
    if (state != nullptr && !is_yielding() && !trust_.is_overruled) {
        told_state_ = *state;
    }
}

void Replica::on_period(std::uint64_t period, std::uint64_t index) {
    if (timed_.periods_live) {
        ++*timed_.periods_live;
    }
    const StateAt* state = record_cheaply(period, index);
    const TimedStates::Mark mark{cause_, rules_read_, version_};
    if (state != nullptr && timed_.periods_live >= TimedStates::kPeriodsBeforeTelling &&
        std::exchange(timed_.told, mark) != mark) {
        told_state_ = *state;
    }
}

}  // namespace fulmar::sequencer
