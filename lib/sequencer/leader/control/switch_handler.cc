#include "sequencer/leader/control/switch_handler.h"

#include <algorithm>

#include "base/digest.h"
#include "cluster/state_machine.h"
#include "cluster_log/log_store.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {

namespace {

/// Whether an incoming replica could write at once. Otherwise `done` would leave the application away.
bool has_heir(const SwitchFacts& facts) {
    const bool needs_writer = facts.source != nullptr && facts.source->answers();
    return std::ranges::any_of(facts.waiting, [&](const ReplicaHeartbeat* each) {
        return facts.application.rules.hands_over_to(each->build.versions) &&
               (!needs_writer ||
                   std::ranges::count(facts.source->writers, each->replica, &Writer::replica) > 0);
    });
}

}  // namespace

bool SwitchHandler::follow_leadership() {
    const bool leads = member_.leadership.is_ours && leader_.is_leading();
    const auto term = leads ? std::optional<std::int64_t>(member_.leadership.term) : std::nullopt;
    if (std::exchange(term_, term) != term) {
        appended_until_ = 0;
        replicas_.clear();
        hangs_.clear();
        leader_.clear_stops();
        memories_.clear();
        cautions_.clear();
        first_versions_.clear();
    }
    return leads;
}

bool SwitchHandler::is_settled() const {
    return member_.state.position() >= appended_until_;
}

bool SwitchHandler::lacks_first_version(const std::string& name) const {
    if (retention_.claims().find(name) != nullptr) {
        return false;
    }
    const SourceState* source = leader_.applied().find(name);
    return source != nullptr && source->kind == SourceKind::kGroup && !retention_.claims().is_retired(name);
}

RuleChange SwitchHandler::change_now(ChangeKind kind, std::uint32_t from, std::uint32_t to) const {
    return {kind, from, to, leader_.last_index(), member_.appender.position(), member_.appender.position()};
}

bool SwitchHandler::log(
    const ClaimedApplication& application, const RuleChange& change, const std::string& reason) {
    if (!retention_.log_change(application, change, reason)) {
        return false;
    }
    leader_.versions().on_appended(application.name, change);
    appended_until_ = member_.appender.position();
    if (change.reaches_back()) {
        memories_[application.id] = {};  // The faults and the progress were another version's.
    }
    return true;
}

// ---- replicas

Result<HeartbeatAnswer> SwitchHandler::answer(
    ReplicaHeartbeat heartbeat, std::span<const std::byte> principal) {
    const ClaimedApplication* application = retention_.claims().find(heartbeat.name);
    const bool leads = follow_leadership();
    // A halted replica has not learned its application's id, and must not begin anew after a retirement.
    if (const auto halted = halted_.find(heartbeat.instance);
        halted != halted_.end() && (application == nullptr || application->id != halted->second)) {
        heartbeat.application = halted->second;
    }
    // The first version that registers is the active one. It must be the one that wrote at level 1.
    if (leads && heartbeat.build.awaits_switch && lacks_first_version(heartbeat.name)) {
        const auto named = first_versions_.find(heartbeat.name);
        if (named == first_versions_.end() || !heartbeat.build.versions.has(named->second)) {
            return fail(ErrorCode::kResourceTemporarilyUnavailable,
                "the log does not say which version has written it: run `fulmar sequencer switch " +
                    heartbeat.name + " --to VERSION`");
        }
        heartbeat.version = named->second;
    }
    if (!leads || application == nullptr) {
        return retention_.on_heartbeat(std::move(heartbeat), principal);
    }
    FULMAR_TRY(told, retention_.inform(heartbeat, principal));
    if (told.standing != Standing::kRegistered) {
        return told;
    }
    const BuildReport& build = heartbeat.build;
    drop_overtaken(*application, heartbeat);
    const std::uint32_t active = application->active_version();
    if (heartbeat.version == active && heartbeat.is_live && build.threw_at == 0 && is_settled()) {
        memories_[application->id].has_switched = true;
    }
    if (build.versions.has(active)) {
        heartbeat.version = active;
    }
    const bool is_starting = std::exchange(heartbeat.application, application->id) == 0;
    // A halt frees the name for another login, so the same program counts as another build then.
    std::uint64_t& digest = heartbeat.program.digest;
    digest = digest == 0 ? 0 : base::digest(principal, digest);
    replicas_.take(heartbeat, now_);
    remember(*application, heartbeat);
    // A late writer ends after this answer, so the log must have its doubt by then.
    if (build.vote && cautions_.contains(application->id) && (!log_caution(*application) || !is_settled())) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "its vote waits for the log");
    }
    if (waits_for_switch(*application, build)) {
        return told;
    }
    if (is_starting && heartbeat.role == ReplicaRole::kWriter && is_halted(*application, heartbeat) &&
        !is_freed_for(*application, principal)) {
        return keep_waiting(*application, heartbeat);
    }
    // The log names the active version before it records a second one.
    if (heartbeat.version != active && !application->rules.active() &&
        application->role == ReplicaRole::kWriter) {
        if (is_settled()) {
            log(*application, change_now(ChangeKind::kAdopted, active, active));
        }
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "the registration waits for the log");
    }
    // A backup may have pruned the start to which the application has gone back.
    const RuleChange* last = application->rules.last_switch();
    const VersionUse* use = application->find_version(active);
    const bool is_back =
        last != nullptr && last->kind == ChangeKind::kAbandoned && use != nullptr && use->unusable.empty();
    if (build.lacks_snapshot || is_back) {
        retention_.want_snapshot(*application);
    }
    return retention_.on_heartbeat(std::move(heartbeat), principal);
}

void SwitchHandler::remember(const ClaimedApplication& application, const ReplicaHeartbeat& heartbeat) {
    Memory& memory = memories_[application.id];
    const BuildReport& build = heartbeat.build;
    if (heartbeat.role == ReplicaRole::kWriter && !waits_for_switch(application, build)) {
        memory.last_build = heartbeat.program.digest;
    }
    if (heartbeat.role == ReplicaRole::kWriter && heartbeat.is_live) {
        memory.recovered_to.reset();
    } else if (heartbeat.role == ReplicaRole::kWriter && heartbeat.applied > memory.recovered_to) {
        memory.recovered_to = heartbeat.applied;
        memory.recovered_at = now_;
    }
    const RuleChange* open = application.rules.hand_over();
    if (open != nullptr && memory.vote) {
        memory.vote->take(heartbeat, now_);
    } else if (open == nullptr && build.vote && heartbeat.role == ReplicaRole::kWriter) {
        judge_late_vote(application, heartbeat.replica, *build.vote);
    }
    if (open != nullptr && build.failed_hand_over == open->logged_at && memory.failure.text.empty()) {
        const std::string text = "replica " + quote(heartbeat.replica) + " has failed";
        memory.failure = {.text = text, .for_operator = text + ": " + base::printable(build.failure)};
    }
    if (application.rules.hands_over_to(build.versions) && build.fault && !build.fault.is_survived() &&
        memory.failure.text.empty()) {
        const std::string who = "replica " + quote(heartbeat.replica) + " ";
        memory.failure = {
            .text = who + build.fault.bare_sentence(), .for_operator = who + build.fault.sentence()};
    }
    // A replica that diverges and then throws in its replay is never live, so the log learns of neither.
    if (heartbeat.version == application.active_version() && heartbeat.diverged_at != 0 && build.fault &&
        !build.can_retry) {
        memory.ended = RegisteredReplica{.said = heartbeat, .heard = now_};
    }
    if (heartbeat.version != application.active_version() || heartbeat.diverged_at != 0) {
        return;
    }
    // A replica that knows no history yet may be beyond the log's end, in one that was cut.
    if (std::max(heartbeat.applied, build.threw_at) > leader_.last_index()) {
        return;
    }
    remember_fault(application, heartbeat);
}

void SwitchHandler::judge_late_vote(
    const ClaimedApplication& application, const std::string& writer, const StateVote& vote) {
    const RuleChange* done = application.rules.last_switch();
    if (done == nullptr || done->kind != ChangeKind::kDone || vote.hand_over != done->position) {
        return;
    }
    Memory& memory = memories_[application.id];
    std::optional<StateVote> taken = memory.vote ? memory.vote->majority() : std::nullopt;
    if (const KeptSnapshot* outgoing = application.find_snapshot(done->outgoing(), done->index)) {
        taken = StateVote{vote.hand_over, outgoing->state_hash};
    }
    if (!taken || taken->hand_over != vote.hand_over || taken == vote || dissent_in(application) ||
        (memory.vote && memory.vote->is_confirmed())) {
        return;
    }
    cautions_[application.id] = {caution_of(application).halted_builds, writer, done->index};
    if (const auto dissent = dissent_in(application); dissent && member_.options.on_error) {
        member_.options.on_error({ErrorCode::kGeneric, words_for(*dissent).text});
    }
}

std::optional<health::Trouble> SwitchHandler::dissent_in(const ClaimedApplication& application) const {
    const Caution& caution = caution_of(application);
    if (caution.doubted_by.empty()) {
        return std::nullopt;
    }
    return health::Trouble{health::Kind::kHandOverDoubted, application.name}
        .with("replica", base::printable(caution.doubted_by))
        .with("index", caution.doubted_at);
}

SwitchFacts SwitchHandler::facts_of(const ClaimedApplication& application) const {
    SwitchFacts facts{.application = application,
        .source = leader_.applied().find(application.name),
        .log_begin = std::max(member_.log.begin_position(), retention_.claims().released().position)};
    const auto writers = facts.source == nullptr ? std::span<const Writer>() : facts.source->writers;
    for (const RegisteredReplica& replica : replicas_.of(application.id)) {
        const ReplicaHeartbeat& said = replica.said;
        const bool waits = waits_for_switch(application, said.build);
        const bool has_left = ((said.build.threw_at != 0 || said.build.fault) && !said.build.can_retry) ||
                              (said.is_live && said.role == ReplicaRole::kWriter &&
                                  std::ranges::count(writers, said.replica, &Writer::replica) == 0);
        if (has_left || replicas_.find(application.id, said.replica) != &replica) {
            continue;
        }
        if (replica.is_present(now_)) {
            (waits ? facts.waiting : facts.running).push_back(&said);
        } else if (!waits) {
            facts.silent.push_back(&said);
        }
    }
    for (const Writer& writer : writers) {
        const bool may_run =
            leader_.reports().find(writer.session) != nullptr || !retention_.knows_replicas();
        if (may_run && replicas_.find(application.id, writer.replica) == nullptr) {
            facts.unheard = writer.replica;
        }
    }
    return facts;
}

ThrowFacts SwitchHandler::thrown_by(const ClaimedApplication& application) const {
    const auto memory = memories_.find(application.id);
    return memory == memories_.end() ? ThrowFacts{} : memory->second.thrown;
}

std::uint64_t SwitchHandler::stopped_at(const ClaimedApplication& application) const {
    const ThrowFacts thrown = thrown_by(application);
    const bool is_past = thrown.passed >= thrown.index || thrown.fault.is_skipped_by(application.rules);
    return is_past ? 0 : thrown.index;
}

bool SwitchHandler::is_heard_since(const ReplicaHeartbeat& replica, Instant time) const {
    return std::ranges::any_of(replicas_.of(replica.application), [&](const RegisteredReplica& each) {
        return each.said.instance == replica.instance && each.heard >= time;
    });
}

Status SwitchHandler::on_offered(const KeptSnapshot& snapshot) {
    const ClaimedApplication* application = retention_.claims().find(snapshot.application);
    const RuleChange* open = application == nullptr ? nullptr : application->rules.hand_over();
    if (open == nullptr || !open->hands_over_at(snapshot.place)) {
        return Done{};
    }
    Memory& memory = memories_[application->id];
    if (snapshot.version == open->outgoing() && memory.vote) {
        memory.vote->on_reached(now_);
        // A refusal would cancel the hand-over. The replica stops offering when another snapshot is listed.
        return memory.vote->admits(snapshot.state_hash)
                   ? Status(Done{})
                   : fail(ErrorCode::kResourceTemporarilyUnavailable,
                         "the hand-over takes only the state that most replicas have");
    }
    // The replica may have loaded a snapshot that the log will not list. It offers its own again.
    if (snapshot.version != open->to || !has_handed_in(*application, open->from)) {
        return Done{};
    }
    if (std::exchange(memory.incoming_hash, snapshot.state_hash).value_or(snapshot.state_hash) !=
        snapshot.state_hash) {
        memory.failure = {
            "the replicas of version " + std::to_string(open->to) +
            " have different states after loading; check that they are one build, and its load_snapshot"};
    }
    return Done{};
}

// ---- what the leader decides by itself

void SwitchHandler::poll(Instant now) {
    now_ = now;
    if (now < watch_at_) {
        return;
    }
    watch_at_ = now + kWatchInterval;
    if (!follow_leadership()) {
        return;
    }
    replicas_.forget_silent(now);
    hangs_.forget_silent(now);
    std::erase_if(
        memories_, [this](const auto& each) { return retention_.claims().find(each.first) == nullptr; });
    for (const ClaimedApplication& application : retention_.claims().applications()) {
        watch_faults(application);
        if (cautions_.contains(application.id)) {
            log_caution(application);
        }
        if (is_settled()) {
            watch(application);
        }
    }
}

void SwitchHandler::watch(const ClaimedApplication& application) {
    if (const RuleChange* open = application.rules.hand_over()) {
        return watch_hand_over(application, *open);
    }
    const bool is_optional = application.rules.is_optional();
    const auto dissents = [&](const RegisteredReplica& each) {
        return each.said.build.is_optional != is_optional ||
               (each.said.is_live && each.said.version != application.active_version());
    };
    if (std::ranges::none_of(replicas_.of(application.id), dissents)) {
        return;
    }
    const SwitchFacts facts = facts_of(application);
    const auto agrees = [is_optional](
                            const ReplicaHeartbeat* each) { return each->build.is_optional == is_optional; };
    if (const auto successor = successor_of(facts)) {
        log(application, change_now(ChangeKind::kAdopted, application.active_version(), *successor));
    } else if (!facts.running.empty() && facts.unheard.empty() &&
               std::ranges::none_of(facts.running, agrees)) {
        log(application, change_now(is_optional ? ChangeKind::kRequired : ChangeKind::kOptional));
    }
}

void SwitchHandler::watch_hand_over(const ClaimedApplication& application, RuleChange open) {
    Memory& memory = memories_[application.id];
    const SourceState* source = leader_.applied().find(application.name);
    if (memory.vote && memory.failure.text.empty()) {
        memory.vote->review(facts_of(application), replicas_, now_);
        memory.failure = {memory.vote->tie()};
    }
    if (!memory.deadline) {
        memory.failure = {"the leader has changed", true};
    } else if (source != nullptr && source->is_halted) {
        memory.failure = {"an operator has halted the application"};
    } else if (memory.failure.text.empty() && now_ >= *memory.deadline) {
        const std::string awaited = memory.vote ? memory.vote->awaited() : "";
        memory.failure = {"version " +
                          std::to_string(has_handed_in(application, open.from) ? open.to : open.from) +
                          " was not ready in time" +
                          (awaited.empty() ? "" : ", since the leader lacks the state's hash of " + awaited) +
                          "; see whether its replicas run, or give a longer --timeout"};
    }
    // A writer may have become a voter after the members have taken the outgoing snapshot.
    const bool is_decided = !memory.vote || memory.vote->awaited().empty();
    if (!memory.failure.text.empty() ||
        (is_decided && has_handed_in(application, open.to) && has_heir(facts_of(application)))) {
        open.kind = memory.failure.text.empty() ? ChangeKind::kDone : ChangeKind::kCancelled;
        open.logged_at = member_.appender.position();
        log(application, open, memory.failure.text);
    }
}

}  // namespace fulmar::sequencer
