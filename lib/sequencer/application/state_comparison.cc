#include "sequencer/application/state_comparison.h"

#include <algorithm>
#include <bit>

#include "base/assert.h"
#include "base/digest.h"
#include "base/plant.h"

namespace fulmar::sequencer {

std::uint64_t StateComparison::choose_interval(std::uint64_t usual) {
    // Each replica's hash takes an index, so a very short interval would never let the log rest.
    constexpr std::uint64_t kShortest = 1024;
    constexpr std::uint64_t kLongest = std::uint64_t{1} << 40;
    std::optional<std::uint64_t> own;
    guard_.call_in_setup("hash_interval", [&] { own = state_.application.hash_interval(); });
    usual_interval_ = usual;
    interval_ = own ? std::bit_ceil(std::clamp(*own, kShortest, kLongest)) : usual;
    return interval_;
}

// ---- full hashes

std::uint64_t StateComparison::hash_with(std::uint64_t of_application, std::uint64_t next_output) const {
    std::uint64_t hash = base::digest(next_output + agreement_.rehearsed_skew(), of_application);
    for (const auto& [deadline_ns, timer] : state_.timers.all()) {
        hash = base::digest(timer, base::digest(static_cast<std::uint64_t>(deadline_ns), hash));
    }
    return hash;
}

std::uint64_t StateComparison::measure_full() {
    const Instant begun = timed_.now();
    watch_.last = state_.application.state_hash();
    const std::uint64_t hash = hash_with(watch_.last);
    full_hashes_.note_cost(timed_.now() - begun);
    watch_.has_changed = watch_.has_changed || watch_.last != watch_.of_empty.value_or(watch_.last);
    return hash;
}

Result<std::uint64_t> StateComparison::sample_full(std::uint64_t index) {
    std::uint64_t hash = 0;
    FULMAR_TRY_VOID(guard_.try_marked(Callback::kStateHash, index, [&] { hash = measure_full(); }));
    return hash;
}

const StateAt* StateComparison::record_full_cheaply(std::uint64_t period, std::uint64_t index) {
    // state_hash may call take_snapshot, which must then be at its beginning.
    if (guard_.has_unfinished_snapshot() || !full_hashes_.can_afford(period) ||
        index <= full_hashes_.newest().index) {
        return nullptr;
    }
    if (timed_.hashed != revision()) {
        if (!sample_full(index)) {
            guard_.set_unfinished_snapshot(true);  // The next snapshot reports the throw.
            return nullptr;
        }
        timed_.hashed = revision();
        running_.full_by_time = std::max(0, running_.full_by_time - 1);
        check_cost(full_hashes_, Callback::kStateHash);
    }
    return &full_hashes_.add({index, hash_with(watch_.last), rules_.version()});
}

// ---- kinds of full hashes

bool StateComparison::is_hash_of_records(std::uint64_t stored) {
    std::optional<std::uint64_t> hash;
    return names_its_hash() && try_call(name_of(Callback::kTakeSnapshot), [&] {
        hash = hash_with(records_->hash_of_records());
    }) && hash == stored;
}

bool StateComparison::is_of_own_kind(const StateAt& logged, std::uint64_t own_hash) {
    if (records_ == nullptr || logged.is_named == records_->has_own_hash()) {
        return true;
    }
    if (logged.is_named) {
        return false;
    }
    has_matched_unnamed_ |= own_hash == logged.hash;
    has_met_records_ |= !has_matched_unnamed_;
    return has_matched_unnamed_;
}

// ---- running hashes

Result<std::optional<std::uint64_t>> StateComparison::sample_running(std::uint64_t index) {
    std::optional<std::uint64_t> value;
    const Instant begun = timed_.now();
    // Only an application that has the function can fail in it.
    running_.exists = true;
    FULMAR_TRY_VOID(
        guard_.try_marked(Callback::kRunningHash, index, [&] { value = state_.application.running_hash(); }));
    running_.exists = value.has_value();
    if (value) {
        running_hashes_.note_cost(timed_.now() - begun);
    }
    return value;
}

const StateAt* StateComparison::record_running(std::uint64_t index) {
    const auto value = sample_running(index);
    if (!value) {
        warn_uncompared(index, value.error());
    }
    if (!value || !*value) {
        return nullptr;
    }
    check_cost(running_hashes_, Callback::kRunningHash);
    const std::uint64_t hash = base::digest(state_.timers.hash(),
        base::digest(state_.outbox.next() + agreement_.rehearsed_skew(), **value + running_.correction));
    return &running_hashes_.add({index, hash, rules_.version(), true});
}

// ---- snapshots

void StateComparison::note_empty_state() {
    // A throw is reported when a snapshot or a comparison needs the hash.
    const Status hashed = guard_.try_marked(
        Callback::kStateHash, 0, [this] { watch_.of_empty = state_.application.state_hash(); });
    guard_.set_unfinished_snapshot(!hashed);
}

Result<StateComparison::SnapshotHashes> StateComparison::hash_for_snapshot(
    std::uint64_t index, std::uint64_t next_output) {
    FULMAR_TRY(full, sample_full(index));
    SnapshotHashes hashes{next_output == state_.outbox.next() ? full : hash_with(watch_.last, next_output)};
    if (const auto running = sample_running(index); running && *running) {
        hashes.running = {**running, running_.correction};
    }
    // The snapshots of a hand-over must be equal in all replicas.
    if (has_met_records_ && !rules_.hand_over() && !agreement_.is_rehearsing()) {
        std::uint64_t hash = 0;
        FULMAR_TRY_VOID(
            guard_.try_marked(Callback::kStateHash, index, [&] { hash = records_->hash_of_records(); }));
        hashes.of_records = hash_with(hash);
    }
    return hashes;
}

Result<std::uint64_t> StateComparison::hash_after_load() {
    std::uint64_t hash = 0;
    FULMAR_TRY_VOID(try_call(name_of(Callback::kStateHash), [&] { hash = measure_full(); }));
    return hash;
}

bool StateComparison::continue_running(const StoredRunningHash& stored) {
    const auto rebuilt = sample_running(0);
    if (!rebuilt || !*rebuilt) {
        return true;
    }
    // state_hash has shown that the state is right. So the replica goes on from the value that the others
    // have.
    running_.correction = stored.value + stored.correction - **rebuilt;
    if (**rebuilt != stored.value) {
        guard_.report(
            "has another running_hash after loading than when the snapshot was taken, so comparisons may miss "
            "a difference: update it with every change of the state, also in load_snapshot");
    }
    return **rebuilt == stored.value;
}

// ---- comparing

void StateComparison::warn_uncompared(std::uint64_t index, const Error& why) const {
    guard_.report(
        "is not compared with other replicas at index " + std::to_string(index) + ": " + why.message);
}

void StateComparison::check_cost(HashSeries& series, Callback callback) {
    if (series.slow_calls < HashSeries::kSlowCallsWarned || std::exchange(series.has_warned, true)) {
        return;
    }
    const char* remedy = "give it a running_hash, or a longer hash_interval";
    if (callback == Callback::kRunningHash) {
        remedy = "update that hash with each change, instead of computing it there";
    } else if (running_.exists) {
        remedy = "it does so only in a rehearsal, and beside replicas that have no running_hash";
    }
    guard_.report("pauses for " + std::to_string(series.cost.ns / 1000) + " us in " +
                  std::string(name_of(callback)) + " to compare its state: " + remedy);
}

void StateComparison::record_state(std::uint64_t index) {
    if (!agreement_.may_write()) {
        return;
    }
    FULMAR_SIM_ASSERT(index > to_report_.index, "the state is recorded once for an index");
    const bool is_due = index % interval_ == 0;
    const bool is_usual = index % usual_interval_ == 0;
    if (const StateAt* running = is_due ? record_running(index) : nullptr; running && reports_running()) {
        to_report_ = *running;
    }
    // A short interval is meant for the running hash, if there is one.
    const bool needs_full = is_due && (!running_.exists || (is_usual && running_.full_by_index > 0));
    // A rehearsal delays nobody, and its log may be of any build.
    if (!needs_full && !(is_usual && agreement_.is_rehearsing())) {
        return;
    }
    running_.full_by_index = std::max(0, running_.full_by_index - 1);
    const Result<std::uint64_t> hash = sample_full(index);
    if (!hash) {
        return warn_uncompared(index, hash.error());
    }
    check_cost(full_hashes_, Callback::kStateHash);
    const StateAt& full = full_hashes_.add({index, *hash, rules_.version()});
    to_report_ = reports_running() ? to_report_ : full;
}

const StateAt* StateComparison::record_cheaply(std::uint64_t period, std::uint64_t index) {
    if (!timed_.clock || !agreement_.may_write()) {
        return nullptr;
    }
    const bool is_due = running_hashes_.can_afford(period) && index > running_hashes_.newest().index;
    const StateAt* running = is_due ? record_running(index) : nullptr;
    if (!reports_running()) {
        return record_full_cheaply(period, index);
    }
    if (running_.full_by_time > 0 || agreement_.is_rehearsing()) {
        record_full_cheaply(period, index);
    }
    return running;
}

void StateComparison::on_state_hash(const StateAt& state, std::string_view by) {
    if (!state.is_running && state.version == rules_.version()) {
        running_.full_by_index = running_.full_by_time = RunningState::kFullHashesOwed;
    }
    HashSeries& series = state.is_running ? running_hashes_ : full_hashes_;
    const auto own = std::ranges::find(series.states, state.index, &StateAt::index);
    if (own == series.states.end() || own->version != state.version ||
        rules_.foresight().covers(state.index) || agreement_.divergence() ||
        (!state.is_running && !is_of_own_kind(state, own->hash))) {
        return;
    }
    if (own->hash == state.hash && name_ != by && !agreement_.is_yielding()) {
        agreement_.on_equal_state(state.index);
    }
    // The first hash of a kind for an index counts as the group's, like the first copy of a message.
    if (state.index > std::max(series.last_compared, agreement_.accepted_until())) {
        series.last_compared = state.index;
        agreement_.on_logged_state(state, own->hash);
    }
}

void StateComparison::on_kept(const KeptSnapshot& snapshot, const OrderState& order, SourceId own_source) {
    if (snapshot.application != rules_.application() || snapshot.version != rules_.version() ||
        own_source == 0 || rules_.hand_over() || agreement_.is_rehearsing()) {
        return;
    }
    const std::uint64_t taken_at = snapshot.place.index;
    const bool is_own = last_sent_ == taken_at || guard_.last_snapshot_index() == taken_at;
    last_kept_ = is_own ? taken_at : last_kept_;
    // Restarts would let a wrong snapshot replace the others' state, which is worse than a pause. An
    // application that has chosen a longer interval prefers fewer pauses.
    const std::size_t writers = order.find(own_source)->writers.size();
    const bool is_owed = writers > 1 && !reports_running() && interval_ <= usual_interval_;
    const StateAt* state = record_cheaply(is_owed ? HashSeries::kAtAnyCost : 0, order.index());
    if (state == nullptr || agreement_.is_yielding()) {
        return;
    }
    // The entry has no running hash, so only the snapshot's writer knows that it still has that state.
    const bool is_equal =
        state->is_running ? is_own && guard_.cause() <= taken_at : state->hash == snapshot.state_hash;
    // The snapshot's writer must hear of a first agreement. Until then others may start from its snapshots.
    const bool is_first_agreement = agreement_.equal_at() == 0 && guard_.cause() != 0;
    // A replica that has handled nothing yet may just have loaded that snapshot.
    if (is_equal && !is_own && guard_.cause() != 0) {
        agreement_.on_equal_state(order.index());
    }
    // A replica that catches up cannot report yet. It does so when it joins, and the snapshot's writer
    // compares.
    const bool is_uncompared = !is_equal && !timed_.periods_live;
    at_join_ = is_own ? AtJoin::kRecords : is_uncompared ? AtJoin::kReports : AtJoin::kNothing;
    // The first hash in the log counts. So the snapshot's writer, whose state would spread, leaves the report
    // to the others. Among three or more, equal replicas report too, or the one that differs would be first.
    const bool reports =
        (writers == 1 || !is_own) && (writers > 2 || !is_equal || (is_first_agreement && !is_own));
    if (timed_.periods_live && !agreement_.is_overruled() && reports) {
        to_report_ = *state;
    }
}

void StateComparison::on_joined(const SourceState& group, std::uint64_t index) {
    if (group.writers.size() <= 1 || rules_.hand_over()) {
        return;
    }
    const AtJoin task = agreement_.has_acceptance() ? AtJoin::kReports : at_join_;
    const StateAt* state = task != AtJoin::kNothing ? record_cheaply(0, index) : nullptr;
    if (state != nullptr && task == AtJoin::kReports && !agreement_.is_yielding() &&
        !agreement_.is_overruled()) {
        to_report_ = *state;
    }
}

void StateComparison::on_period(std::uint64_t period, std::uint64_t index) {
    if (timed_.periods_live) {
        ++*timed_.periods_live;
    }
    const StateAt* state = record_cheaply(period, index);
    if (state != nullptr && timed_.periods_live >= TimedStates::kPeriodsBeforeReporting &&
        std::exchange(timed_.reported, revision()) != revision()) {
        to_report_ = *state;
    }
}

}  // namespace fulmar::sequencer
