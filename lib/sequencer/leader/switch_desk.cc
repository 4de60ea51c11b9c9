#include "sequencer/leader/switch_desk.h"

#include <algorithm>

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
    return std::ranges::any_of(facts.waiting, [&](const Attendance* each) {
        return facts.application.rules.hands_over_to(each->build.versions) &&
               (!needs_writer ||
                   std::ranges::count(facts.source->writers, each->replica, &Writer::replica) > 0);
    });
}

}  // namespace

bool SwitchDesk::follow_leadership() {
    const bool leads = member_.leadership.is_ours && leader_.is_leading() &&
                       member_.state.history().level >= cluster::Level::kFast;
    const auto term = leads ? std::optional<std::int64_t>(member_.leadership.term) : std::nullopt;
    if (std::exchange(term_, term) != term) {
        appended_until_ = 0;
        replicas_.clear();
        memories_.clear();
    }
    return leads;
}

bool SwitchDesk::is_settled() const {
    return member_.state.position() >= appended_until_;
}

RuleChange SwitchDesk::change_now(ChangeKind kind, std::uint32_t from, std::uint32_t to) const {
    return {kind, from, to, leader_.last_index(), member_.appender.position(), member_.appender.position()};
}

bool SwitchDesk::log(
    const ClaimedApplication& application, const RuleChange& change, const std::string& reason) {
    if (!retention_.log_change(application, change, reason)) {
        return false;
    }
    leader_.versions().on_appended(application.name, change);
    appended_until_ = member_.appender.position();
    return true;
}

// ---- replicas

Result<AttendAnswer> SwitchDesk::attend(Attendance attendance, std::span<const std::byte> principal) {
    const ClaimedApplication* application = retention_.claims().find(attendance.name);
    if (!follow_leadership() || application == nullptr) {
        return retention_.attend(std::move(attendance), principal);
    }
    FULMAR_TRY(told, retention_.inform(attendance, principal));
    if (told.standing != Standing::kRegistered) {
        return told;
    }
    const BuildReport& build = attendance.build;
    if (!build.is_told && application->rules.binds()) {
        return fail(ErrorCode::kGeneric, why_outdated_replica(attendance.replica));
    }
    const std::uint32_t active = application->active_version();
    if (build.is_told && build.versions.has(active)) {
        attendance.version = active;
    }
    attendance.application = application->id;
    replicas_.take(attendance, now_);
    remember(*application, attendance);
    if (waits_for_switch(*application, build)) {
        return told;
    }
    // The log names the active version before it records a second one.
    if (attendance.version != active && !application->rules.active() &&
        application->role == ReplicaRole::kWriter) {
        if (is_settled()) {
            log(*application, change_now(ChangeKind::kAdopted, active, active));
        }
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "the registration waits for the log");
    }
    if (build.lacks_snapshot) {
        retention_.want_snapshot(*application);
    }
    return retention_.attend(std::move(attendance), principal);
}

void SwitchDesk::remember(const ClaimedApplication& application, const Attendance& attendance) {
    Memory& memory = memories_[application.id];
    const BuildReport& build = attendance.build;
    const RuleChange* open = application.rules.hand_over();
    if (open != nullptr && build.failed_hand_over == open->position && memory.failure.empty()) {
        memory.failure =
            "replica " + quote(attendance.replica) + " has failed: " + base::printable(build.failure);
    }
    if (attendance.version != application.active_version() || attendance.diverged_at != 0) {
        return;
    }
    if (build.threw_at == 0) {
        memory.thrown.passed = std::max(memory.thrown.passed, attendance.applied);
    } else if (build.threw_at >= memory.thrown.index) {
        memory.thrown = {
            build.threw_at, build.outputs_before, std::max(memory.thrown.passed, build.threw_at - 1)};
    }
}

SwitchFacts SwitchDesk::facts_of(const ClaimedApplication& application) const {
    SwitchFacts facts{.application = application,
        .source = leader_.applied().find(application.name),
        .log_begin = std::max(member_.log.begin_position(), retention_.claims().released().position)};
    const auto writers = facts.source == nullptr ? std::span<const Writer>() : facts.source->writers;
    for (const Attendee& replica : replicas_.of(application.id)) {
        const Attendance& said = replica.said;
        const bool waits = waits_for_switch(application, said.build);
        const bool has_left =
            said.build.threw_at != 0 || (said.is_live && said.role == ReplicaRole::kWriter &&
                                            std::ranges::count(writers, said.replica, &Writer::replica) == 0);
        if (replica.is_present(now_) && !has_left &&
            replicas_.find(application.id, said.replica) == &replica) {
            (waits ? facts.waiting : facts.running).push_back(&said);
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

std::uint64_t SwitchDesk::stopped_at(const ClaimedApplication& application) const {
    const auto memory = memories_.find(application.id);
    const ThrowFacts thrown = memory == memories_.end() ? ThrowFacts{} : memory->second.thrown;
    return thrown.passed >= thrown.index ||
                   std::ranges::binary_search(application.rules.skipped(), thrown.index)
               ? 0
               : thrown.index;
}

// ---- what the leader decides by itself

void SwitchDesk::poll(Instant now) {
    now_ = now;
    if (now < watch_at_) {
        return;
    }
    watch_at_ = now + kWatchInterval;
    if (!follow_leadership()) {
        return;
    }
    replicas_.forget_silent(now);
    std::erase_if(
        memories_, [this](const auto& each) { return retention_.claims().find(each.first) == nullptr; });
    for (const ClaimedApplication& application : retention_.claims().applications()) {
        if (is_settled()) {
            watch(application);
        }
    }
}

void SwitchDesk::watch(const ClaimedApplication& application) {
    if (const RuleChange* open = application.rules.hand_over()) {
        return watch_hand_over(application, *open);
    }
    const bool is_optional = application.rules.is_optional();
    const auto dissents = [&](const Attendee& each) {
        return each.said.build.is_optional != is_optional ||
               (each.said.is_live && each.said.version != application.active_version());
    };
    if (std::ranges::none_of(replicas_.of(application.id), dissents)) {
        return;
    }
    const SwitchFacts facts = facts_of(application);
    const auto agrees = [is_optional](
                            const Attendance* each) { return each->build.is_optional == is_optional; };
    if (const auto successor = successor_of(facts)) {
        log(application, change_now(ChangeKind::kAdopted, application.active_version(), *successor));
    } else if (!facts.running.empty() && facts.unheard.empty() &&
               std::ranges::none_of(facts.running, agrees)) {
        log(application, change_now(is_optional ? ChangeKind::kRequired : ChangeKind::kOptional));
    }
}

void SwitchDesk::watch_hand_over(const ClaimedApplication& application, RuleChange open) {
    Memory& memory = memories_[application.id];
    if (!memory.deadline) {
        memory.failure = "the leader has changed";
    } else if (memory.failure.empty() && now_ >= *memory.deadline) {
        memory.failure = "version " +
                         std::to_string(has_handed_in(application, open.from) ? open.to : open.from) +
                         " was not ready in time; see whether its replicas run, or give a longer --timeout";
    }
    if (!memory.failure.empty() || (has_handed_in(application, open.to) && has_heir(facts_of(application)))) {
        open.kind = memory.failure.empty() ? ChangeKind::kDone : ChangeKind::kCancelled;
        open.logged_at = member_.appender.position();
        log(application, open, memory.failure);
    }
}

// ---- operators

std::optional<Status> SwitchDesk::advance(Command& command) {
    if (member_.state.history().level < cluster::Level::kFast) {
        return fail(ErrorCode::kGeneric,
            "the cluster is below level 3, so its log can record neither switches nor skips: raise it with `fulmar cluster upgrade`");
    }
    if (!follow_leadership() || !is_settled()) {
        return std::nullopt;
    }
    const ClaimedApplication* application = retention_.claims().find(command.application);
    if (application == nullptr) {
        return fail(ErrorCode::kGeneric,
            "no application is registered as " + quote(command.application) +
                ": see `fulmar sequencer status` for the names, and link an older program again");
    }
    if (command.verb == ControlVerb::kCancelSwitch) {
        return advance_cancel(*application, command);
    }
    if (application->rules.hand_over() != nullptr && !memories_[application->id].deadline) {
        return std::nullopt;  // A former leader's hand-over is about to be cancelled.
    }
    return command.verb == ControlVerb::kSkip ? advance_skip(*application, command)
                                              : advance_switch(*application, command);
}

std::optional<Status> SwitchDesk::refuse(const Command& command, const Error& why) const {
    const bool may_pass = why.code == ErrorCode::kResourceTemporarilyUnavailable &&
                          now_ < earlier(command.given + kReplicasPatience, command.deadline);
    return may_pass ? std::nullopt : std::optional<Status>(Unexpected{why});
}

std::optional<Status> SwitchDesk::advance_switch(const ClaimedApplication& application, Command& command) {
    const bool is_plan = command.verb == ControlVerb::kPlanSwitch;
    const auto planned = [](std::string_view way) {
        return Status(fail(ErrorCode::kGeneric, std::string(way)));
    };
    const RuleChange* open = application.rules.hand_over();
    const std::uint32_t from = application.active_version();
    const auto to = static_cast<std::uint32_t>(command.number);
    Memory& memory = memories_[application.id];
    if (open != nullptr && open->position == command.hand_over) {
        return std::nullopt;
    }
    if (from == to && (open == nullptr || command.hand_over != 0)) {
        return is_plan ? planned(switch_way::kNone) : Status(Done{});
    }
    if (command.hand_over != 0) {
        return fail(ErrorCode::kGeneric, "the hand-over is cancelled, and version " + std::to_string(from) +
                                             " goes on: " + memory.failure);
    }
    const Result<ChangeKind> way = choose_way(facts_of(application), to);
    if (!way) {
        return refuse(command, way.error());
    }
    if (is_plan) {
        return planned(*way == ChangeKind::kInPlace ? switch_way::kInPlace : switch_way::kByHandOver);
    }
    if (const RuleChange change = change_now(*way, from, to);
        log(application, change) && *way == ChangeKind::kBegun) {
        command.hand_over = change.position;
        memory.deadline = command.deadline;
        memory.failure.clear();
    }
    return std::nullopt;
}

std::optional<Status> SwitchDesk::advance_cancel(const ClaimedApplication& application, Command& command) {
    const RuleChange* open = application.rules.hand_over();
    if (command.hand_over != 0 && (open == nullptr || open->position != command.hand_over)) {
        return Done{};
    }
    if (open == nullptr) {
        return fail(ErrorCode::kGeneric, quote(application.name) + " has no open hand-over, and version " +
                                             std::to_string(application.active_version()) +
                                             " is active: use --to for another one");
    }
    command.hand_over = open->position;
    memories_[application.id].failure = "an operator has ended it";
    return std::nullopt;
}

std::optional<Status> SwitchDesk::advance_skip(
    const ClaimedApplication& application, const Command& command) {
    if (std::ranges::binary_search(application.rules.skipped(), command.number)) {
        return Done{};
    }
    const SwitchFacts facts = facts_of(application);
    const std::uint64_t outputs = facts.source == nullptr ? 0 : leader_.last_taken(*facts.source);
    if (const Status allowed = check_skip(facts, memories_[application.id].thrown, command.number, outputs);
        !allowed) {
        return refuse(command, allowed.error());
    }
    RuleChange change = change_now(ChangeKind::kSkipped);
    change.index = command.number;
    log(application, change);
    return std::nullopt;
}

}  // namespace fulmar::sequencer
