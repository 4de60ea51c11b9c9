#include "sequencer/client/replica/hosted_replica.h"

#include "base/digest.h"
#include "cluster/history.h"
#include "sequencer/client/replica/advice.h"
#include "sequencer/order/canary.h"
#include "sequencer/order/encoded.h"

namespace fulmar::sequencer {

HostedReplica::HostedReplica(
    FollowerServices& shared, std::string_view group, std::uint32_t version, Application& application)
    : shared_(shared),
      rehearsal_(shared.options.canary ? std::make_unique<Rehearsal>(shared.host, group, version, application)
                                       : nullptr),
      replica_(rehearsal_ ? rehearsal_->replica() : shared.host.add(group, version, application)) {
    replica_.guard().report_to(shared.options.sequencer.on_error);
    replica_.states().set_name(shared.options.replica);
    replica_.states().compare_by_time([&client = shared.client] { return client.now(); });
}

void HostedReplica::transit(std::initializer_list<State> from, State to) {
    FULMAR_ASSERT(std::ranges::count(from, state_) == 1, "a replica's states follow their table");
    state_ = to;
}

// ---- the start

void HostedReplica::prepare(SnapshotTaker& taker) {
    taker.add({replica_, registration_, snapshots_, switches_});
    const std::string& group = replica_.group();
    if (sends_heartbeats(shared_.options, group)) {
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a follower has one before it prepares
        heartbeats_.emplace(*shared_.visitor, shared_.options.canary);
    } else {
        queue();
    }
    if (heartbeats_ ? !has_valid_names(shared_.options, group)
                    : shared_.has_folder() && group.size() > kSequencerNameMax) {
        shared_.end({group.empty() ? EndReason::kInvalidOptions : EndReason::kTooLong,
            "a source's name must have 1 to 255 characters, and a replica's name at most 255"});
    }
}

int HostedReplica::load(Instant now, SnapshotTaker& taker, ClusterWait& wait) {
    if (replica_.error()) {
        fail_load(*replica_.error());
        return 0;
    }
    if (state_ == State::kRegistering) {
        return 0;
    }
    if (state_ == State::kQueued) {
        begin_load();
    }
    if (parking_.stops_start(start_->loading())) {
        wait.reset();
        if (replica_.rules().is_taking_over()) {
            fail_load({EndReason::kApplicationFailed, "'" + replica_.group() + "' " +
                                                          parking_.obstacle().sentence() +
                                                          "; start a corrected build"});
        }
        return 0;
    }
    const std::uint64_t before = start_->bytes_done();
    const int work = start_->poll(now);
    if (start_->bytes_done() != before || start_->follows_sender()) {
        wait.reset();
    }
    if (start_->error()) {
        if (const auto snapshot = start_->loading(); snapshot && !replica_.guard().thrown().fault) {
            parking_.on_load_failed(*snapshot, start_->rejection());
        }
        fail_load(*start_->error());
    } else if (start_->is_waiting()) {
        wait.reset();
        await_switch();
    } else if (start_->is_done() && confirm_first_index()) {
        finish_load(taker);
    } else {
        transit({State::kLoading, State::kAwaiting}, State::kLoading);
    }
    return work;
}

void HostedReplica::begin_load() {
    transit({State::kQueued}, State::kLoading);
    offered_until_ = registration_.kept_until();
    start_.emplace(ReplicaStart::Parts{shared_.options, shared_.host, replica_, registration_,
        shared_.store.get(), *shared_.visitor, *shared_.bulk_visitor});
}

bool HostedReplica::confirm_first_index() {
    if (registration_.first.position <= 0 || start_->begun().snapshot.index != 0) {
        return true;
    }
    if (!is_first_confirmed_.has_value()) {
        is_first_confirmed_ = false;
        restart_heartbeats();
    }
    return *is_first_confirmed_;
}

void HostedReplica::await_switch() {
    transit({State::kLoading, State::kAwaiting}, State::kAwaiting);
    if (awaited_ != start_->awaited() && shared_.options.on_progress) {
        awaited_ = start_->awaited();
        shared_.options.on_progress("this replica of '" + replica_.group() + "' waits for " + awaited_);
    }
}

void HostedReplica::fail_load(const Ending& why) {
    if (state_ != State::kFailed) {
        transit({State::kRegistering, State::kQueued, State::kLoading, State::kAwaiting}, State::kFailed);
        if (replica_.rules().is_taking_over() ||
            (switches_.is_incoming() && why.reason != EndReason::kMustRestart)) {
            switches_.on_failed(why);
        }
    }
    if (!owes_final_report()) {
        shared_.end(why);
    }
}

void HostedReplica::finish_load(SnapshotTaker& taker) {
    transit({State::kLoading, State::kAwaiting}, State::kLoaded);
    begun_ = std::move(start_->begun());
    switches_.on_loaded(begun_.unlisted);
    if (rehearsal_ && begun_.snapshot.index != 0) {
        // The outputs that wait in the snapshot are not this build's.
        rehearsal_->comparison().begin_at(begun_.snapshot.index + 1);
    }
    if (const RuleChange* accepted = registration_.rules.last(ChangeKind::kAccepted);
        rehearsal_ && accepted != nullptr) {
        rehearsal_->comparison().begin_at(accepted->index + 1);
    }
    if (auto fetched = std::exchange(begun_.fetched, nullptr); !fetched) {
        snapshots_.on_stored(begun_.snapshot);
    } else if (shared_.has_folder() && !replica_.rules().hand_over()) {
        taker.store_fetched(replica_, std::move(fetched), begun_.snapshot);
    }
    start_.reset();
}

std::string HostedReplica::describe_wait() const {
    const std::string why = start_ && !start_->is_done() ? start_->why_waiting()
                            : heartbeats_                ? heartbeats_->why_waiting()
                                                         : "";
    if (start_ && heartbeats_ && !why.empty()) {
        return "'" + replica_.group() + "' is registered, but has no state yet: " + why;
    }
    return (why.empty() ? "" : why + "; so far, ") + shared_.describe_missing("answer");
}

// ---- reading and writing

void HostedReplica::on_feed_opened() {
    const FollowerOptions& options = shared_.options;
    if (shared_.writes) {
        // One that takes over opens its name only at the log's end. An earlier opening could undo a halt.
        return replica_.rules().is_taking_over() ? transit({State::kLoaded}, State::kTakingOver)
                                                 : start_writing();
    }
    transit({State::kLoaded}, State::kReading);
    if (heartbeats_ && !options.replica.empty() && !options.canary) {
        beacon_ =
            std::make_unique<StandbyBeacon>(shared_.client, options, replica_, shared_.visitor->known());
    }
}

void HostedReplica::promote() {
    if (state_ < State::kPromoted) {
        transit({State::kReading, State::kTakingOver}, State::kPromoted);
    }
}

void HostedReplica::promote_for_vote() {
    if (state_ != State::kReading || !replica_.may_write()) {
        return;
    }
    // Only an operator may end a halt.
    if (const SourceState* source = shared_.host.order().find(replica_.group());
        source != nullptr && source->is_halted) {
        return;
    }
    promote();
    if (shared_.options.on_progress) {
        shared_.options.on_progress(
            "this standby of '" + replica_.group() + "' begins to write, because its member has a vote");
    }
}

void HostedReplica::start_writing() {
    transit({State::kLoaded, State::kPromoted}, State::kWriting);
    beacon_.reset();
    writer_ =
        std::make_unique<ReplicaWriter>(shared_.client, shared_.options, replica_, shared_.host.order());
    writer_->set_max_length(shared_.max_length);
    snapshots_.set_writer(writer_.get());
    writer_->follow_members(shared_.visitor->known());
}

void HostedReplica::halt() {
    transit({State::kWriting}, State::kHalted);
    replica_.halt();
    snapshots_.set_writer(nullptr);
    writer_.reset();
}

void HostedReplica::on_max_length() {
    replica_.set_max_length(shared_.max_length);
    if (state_ == State::kWriting) {
        writer_->set_max_length(shared_.max_length);
    }
}

void HostedReplica::on_rules_changed() {
    has_reported_stop_ = has_reported_stop_ && !replica_.may_write();
    if (state_ == State::kWriting) {
        writer_->on_rules();
    }
    hurry();
}

void HostedReplica::learn_switches() {
    ApplicationHost& host = shared_.host;
    replica_.rules().learn_switches(registration_.rules, {host.position(), host.index(), 0});
    if (replica_.rules().foresight().has_switch_ahead()) {
        (void)host.wake();  // The next entry reports a failure.
    }
}

void HostedReplica::on_retired() {
    // The halt that it has just read was a part of the retirement.
    if (state_ == State::kWriting && writer_->is_halted()) {
        replica_.retire(shared_.host.index());
    }
}

void HostedReplica::report_stop() {
    if (replica_.error() && replica_.error()->reason == EndReason::kMustRestart) {
        return shared_.end(*replica_.error());
    }
    if (std::exchange(has_reported_stop_, true)) {
        return;
    }
    parking_.on_stopped();
    hurry();
    if (replica_.error()) {
        // The failure of a single application is reported by error().
        return shared_.host.replicas().size() > 1 ? shared_.report(ending()) : void();
    }
    snapshots_.delete_quick_starts();  // A restart is the remedy, so it must not begin with this state.
    std::string text = replica_.divergence()->summary();
    if (shared_.has_folder()) {
        const auto path = shared_.store->keep(
            replica_.group() + "-diverged-" + std::to_string(replica_.divergence()->index) + ".txt",
            replica_.divergence()->text());
        text += path ? "; both versions are in " + *path : "; " + path.error().message;
    }
    if (const std::uint32_t active = registration_.active.value_or(replica_.version());
        active != replica_.version()) {
        text +=
            "; version " + std::to_string(active) +
            " is active, so if the change is meant, start this replica without --no-await-switch and run " +
            advise({"sequencer switch", {replica_.group()}, {"--to", std::to_string(replica_.version())}},
                shared_.options.sequencer.members);
    }
    shared_.report({ErrorCode::kGeneric, text});
}

Ending HostedReplica::ending() const {
    Ending ending = *replica_.error();
    if (replica_.guard().thrown().fault.failure == Failure::kExhausts) {
        ending.message += "; give it more memory, or start a build that needs less";
    } else if (ending.reason == EndReason::kApplicationFailed && registration_.active &&
               !shared_.options.canary) {
        const std::uint64_t index = replica_.guard().thrown().index;
        ending.message += index == 0 || !replica_.guard().thrown().fault.is_skippable()
                              ? "; this cannot be skipped, and needs a corrected build"
                              : "; if all replicas do that, correct the build, or run " +
                                    advise({"sequencer skip", {replica_.group(), std::to_string(index)}},
                                        shared_.options.sequencer.members);
    }
    return ending;
}

// ---- heartbeats to the leader

void HostedReplica::poll_heartbeat(Instant now, const Progress& progress) {
    // A throw or a divergence counts only when its index is committed.
    if (!heartbeats_ || shared_.error || (shared_.ahead_of && !replica_.may_write())) {
        return;
    }
    // The leader would keep refusing one that names the history before a cut, and a position beyond it.
    if (std::exchange(read_history_, progress.read.history) != progress.read.history) {
        restart_heartbeats();
    }
    if (owes_final_report()) {
        return send_final_report(now, progress);
    }
    if (replica_.error()) {
        return has_feed() ? heartbeats_.reset() : void();  // A failed start may still owe a final report.
    }
    // A replica of a history that is lost must not register in the new one.
    if (progress.is_held) {
        return heartbeats_->pause();
    }
    if (std::exchange(was_live_, progress.is_live) != progress.is_live) {
        heartbeats_->hurry();
    }
    if (heartbeats_->is_due(now)) {
        live_heartbeats_ = progress.is_live ? live_heartbeats_ + 1 : 0;
        had_opened_ = writer_ && writer_->has_opened();
        heartbeats_->send(now, request(progress), heartbeat_interval());
    }
    if (auto answer = heartbeats_->poll(now)) {
        const bool is_confirming = !is_first_confirmed_.value_or(true);
        if (is_confirming && (!*answer || (*answer)->standing == Standing::kFirstLevel)) {
            return shared_.end(
                {EndReason::kMustRestart, "the leader no longer confirms where '" + replica_.group() +
                                              "' begins; start this replica again"});
        }
        *answer ? on_answer(**std::move(answer)) : on_refusal(answer->error());
        if (is_confirming) {
            is_first_confirmed_ = !shared_.error;
        }
    }
}

void HostedReplica::hurry() {
    if (heartbeats_) {
        heartbeats_->hurry();
    }
}

Duration HostedReplica::heartbeat_interval() const {
    if (registration_.rules.hand_over() != nullptr) {
        return kHandOverHeartbeatInterval;
    }
    return has_feed() && !shared_.parked ? kHeartbeatInterval : kWaitingHeartbeatInterval;
}

ReplicaHeartbeat HostedReplica::heartbeat(const Progress& progress) const {
    const FollowerOptions& options = shared_.options;
    const ReplicaRole reader = options.replica.empty() ? ReplicaRole::kObserver : ReplicaRole::kStandby;
    const std::string_view program = std::string_view(options.build).substr(0, options.build.find(" on "));
    ReplicaHeartbeat told{.name = replica_.group(),
        .replica = shared_.replica_name(),
        .instance = shared_.seed,
        .application = registration_.application,
        .version = state_ >= State::kLoaded ? replica_.version() : replica_.rules().versions().oldest,
        .role = shared_.writes || state_ == State::kWriting ? ReplicaRole::kWriter : reader,
        .starts_now = options.start == FirstIndex::kNow,
        .has_begun = begun_.is_from_zero,
        .from_start = options.from_start,
        .applied = shared_.committed_index(),
        .needs_from = start_ ? start_->position() : progress.position,
        .is_live = progress.is_live,
        .diverged_at = replica_.divergence() ? replica_.divergence()->index : 0,
        .build = {.versions = replica_.rules().versions(),
            .awaits_switch = awaits_switch(options) && !has_feed(),
            .lacks_snapshot = state_ == State::kAwaiting,
            .is_optional = options.is_optional,
            .threw_at = replica_.guard().thrown().index,
            .outputs_before = replica_.guard().thrown().outputs_before,
            .is_overruled = replica_.agreement().is_overruled(),
            .begun_at = begun_.snapshot.index,
            .doubted_from = replica_.agreement().equal_at() + 1,
            .last_kept = replica_.states().last_kept()},
        .history_high = progress.read.history.high,
        .history_low = progress.read.history.low,
        .read_until = progress.read.position,
        .member = shared_.member.id(),
        .program = {.digest = base::digest(std::as_bytes(std::span(program))),
            .needs_first = options.start == FirstIndex::kFirst}};
    snapshots_.describe(told);
    switches_.describe(told.build);
    parking_.describe(told.build);
    return told;
}

std::vector<std::byte> HostedReplica::request(const Progress& progress) const {
    if (!shared_.options.canary) {
        return encode_heartbeat(heartbeat(progress));
    }
    const Findings& found = rehearsal_->comparison().findings();
    const CanaryReport told{.name = replica_.group(),
        .replica = shared_.options.replica,
        .instance = shared_.seed,
        .application = registration_.application,
        .version = replica_.version(),
        .applied = shared_.host.index(),
        .is_live = progress.is_live,
        .outputs = found.outputs,
        .states = found.states,
        .differences = found.differences,
        .first_difference = found.first.empty() ? 0 : found.first.front().index,
        .threw_at = replica_.guard().thrown().index};
    return encoded<CanaryRequest>(told.names_length(), [&told](auto& to) { put_canary(to, told); });
}

void HostedReplica::on_answer(HeartbeatAnswer answer) {
    const bool was_answered = state_ != State::kRegistering;
    if (!was_answered) {
        queue();
    }
    const std::string& group = replica_.group();
    if (answer.standing == Standing::kFirstLevel) {
        return switches_.check_rules(has_feed(), begun_.unseen);
    }
    if (answer.standing == Standing::kPurged) {
        return shared_.end(without_first_index(group, answer.first.index));
    }
    if (answer.standing == Standing::kRetired) {
        replica_.retire(shared_.host.index());
        return has_feed() ? void() : shared_.end(*replica_.error());
    }
    Registration& known = registration_;
    const bool is_same = known.application == 0
                             ? !was_answered || (begun_.is_from_zero && answer.first.index == 0)
                             : known.application == answer.application && known.first == answer.first;
    if (!is_same) {
        return shared_.end({EndReason::kMustRestart,
            "the log says that '" + group + "' begins after index " + std::to_string(answer.first.index) +
                ", and this replica has begun elsewhere; start it again, and it begins like the others"});
    }
    if (was_answered && answer.withdrawn_at != known.withdrawn_at) {
        snapshots_.doubt();
        const auto is_start = [this](const KeptSnapshot& each) { return each.place == begun_.snapshot; };
        // The leader hides a doubted snapshot before it withdraws it.
        const bool was_offered = std::ranges::any_of(known.kept, is_start) ||
                                 std::ranges::count(known.doubts, begun_.snapshot.index, &Doubt::index) > 0;
        if (replica_.divergence() && was_offered && std::ranges::none_of(answer.snapshots, is_start)) {
            return shared_.end({EndReason::kMustRestart,
                "this diverged replica of '" + group +
                    "' has begun with a snapshot that is now withdrawn; start it again"});
        }
    }
    review_obstacle(answer);
    known = {answer.application, answer.first, std::move(answer.snapshots), answer.withdrawn_at,
        answer.active, std::move(answer.rules), answer.log_begin, std::move(answer.doubts),
        answer.is_forbidden};
    replica_.rules().set_application(known.application);
    switches_.check_rules(has_feed(), begun_.unseen);
    switches_.on_result(answer.majority, answer.tied_in);
    snapshots_.on_answer(answer);
    parking_.on_answer(answer);
    is_stopped_ = answer.parking && answer.parking->is_stopped;
}

void HostedReplica::review_obstacle(const HeartbeatAnswer& answer) {
    if (shared_.parked && state_ == State::kWriting && had_opened_ && answer.parking &&
        answer.parking->is_halted) {
        replica_.on_halt({.id = replica_.source()}, shared_.host.index());
        return halt();
    }
    const Fault& obstacle = parking_.obstacle();
    const auto is_beyond = [&](const KeptSnapshot& each) {
        return each.place.index >= obstacle.index && each.place.position > offered_until_;
    };
    const bool has_later = (obstacle.is_in_entry() || obstacle.callback == Callback::kLoadSnapshot) &&
                           shared_.uses_members(registration_) &&
                           std::ranges::any_of(answer.snapshots, is_beyond);
    const bool has_other_start =
        obstacle.callback == Callback::kLoadSnapshot &&
        (answer.withdrawn_at != registration_.withdrawn_at || answer.rules != registration_.rules);
    if (has_later || has_other_start) {
        shared_.end({EndReason::kMustRestart, "this parked replica of '" + replica_.group() +
                                                  "' can now begin elsewhere than at index " +
                                                  std::to_string(obstacle.index) + "; start it again"});
    }
}

void HostedReplica::on_refusal(const Ending& refusal) {
    const bool was_answered = state_ != State::kRegistering;
    if (shared_.options.canary && !was_answered) {
        return shared_.end({refusal.reason == EndReason::kNameTaken ? EndReason::kRefused : refusal.reason,
            "the canary of '" + replica_.group() + "' is refused: " + refusal.message});
    }
    const std::string text = "'" + replica_.group() +
                             (shared_.writes && !was_answered ? "' cannot write: " : "' cannot register: ") +
                             refusal.message;
    if (!was_answered) {
        return shared_.end({refusal.reason, text});
    }
    if (!std::exchange(has_reported_refusal_, true)) {
        shared_.report(
            {ErrorCode::kGeneric, text + "; it continues, but " +
                                      (shared_.options.canary ? "the status does not show it"
                                                              : "the members get no snapshots from it")});
    }
}

bool HostedReplica::owes_final_report() const {
    const bool has_failed_hand_over = state_ == State::kFailed && switches_.has_failed();
    const bool has_fault = parking_.has_failed() && state_ >= State::kFailed;
    return heartbeats_ && registration_.active && (has_fault || has_failed_hand_over);
}

void HostedReplica::send_final_report(Instant now, const Progress& progress) {
    if (!final_report_until_ || heartbeats_->is_due(now)) {
        heartbeats_->send(now, request(progress));
    }
    final_report_until_ = final_report_until_.value_or(now + kFinalReportTimeout);
    if (heartbeats_->poll(now) || now >= *final_report_until_) {
        heartbeats_.reset();
    }
}

}  // namespace fulmar::sequencer
