// How a SwitchHandler carries out the operators' commands.
#include <algorithm>

#include "base/plant.h"
#include "cluster/state_machine.h"
#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/status/unchecked.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

std::string why_stuck(const ClaimedApplication& application, std::uint64_t index) {
    return "version " + std::to_string(application.active_version()) + " of " + quote(application.name) +
           " throws at index " + std::to_string(index);
}

/// A replica that hangs seems absent, but starting another one would not help.
Error with_hang(const FaultVerdict& verdict, const Error& why) {
    return verdict.summary.hung_process == 0 || why.code != ErrorCode::kResourceTemporarilyUnavailable
               ? why
               : Error{why.code,
                     "a replica still hangs, and may yet answer: end it as `fulmar sequencer status` says, and it parks after the second time"};
}

/// Returns the name of a writer that is not live, or an empty text. One that is busy with a single event may
/// be silent for long, but it keeps its session.
std::string recovering_writer(const SwitchFacts& facts, const RegisteredReplicas& heard) {
    if (const ReplicaHeartbeat* writer = awaited_writer(facts)) {
        return writer->replica;
    }
    const auto silent = std::ranges::find_if(facts.source->writers,
        [&](const Writer& each) { return heard.find(facts.application.id, each.replica) == nullptr; });
    return silent != facts.source->writers.end() ? silent->replica : "";
}

}  // namespace

std::optional<Status> SwitchHandler::advance(Command& command) {
    if (!follow_leadership() || !is_settled()) {
        return std::nullopt;
    }
    if (command.wanted.verb != ControlVerb::kSkip && command.wanted.verb != ControlVerb::kCancelSwitch &&
        lacks_first_version(command.wanted.name)) {
        return name_first_version(command);
    }
    const ClaimedApplication* application = retention_.claims().find(command.wanted.name);
    if (application == nullptr) {
        return fail(
            ErrorCode::kGeneric, "no application is registered as " + quote(command.wanted.name) +
                                     ": see `fulmar sequencer status` for the names, and start a replica");
    }
    if (command.wanted.verb == ControlVerb::kPlanChecks) {
        command.outcome.unchecked = why_unchecked(facts_of(*application), command.wanted.version);
        return Done{};
    }
    if (command.wanted.verb == ControlVerb::kCancelSwitch) {
        return advance_cancel(*application, command);
    }
    if (application->rules.hand_over() != nullptr && !memories_[application->id].deadline) {
        return std::nullopt;  // A former leader's hand-over is about to be cancelled.
    }
    return command.wanted.verb == ControlVerb::kSkip ? advance_skip(*application, command)
                                                     : advance_switch(*application, command);
}

std::optional<Status> SwitchHandler::name_first_version(Command& command) {
    const ControlCommand& wanted = command.wanted;
    if (wanted.verb != ControlVerb::kSwitch) {
        command.outcome.way = SwitchWay::kInPlace;
        return Done{};
    }
    first_versions_[wanted.name] = wanted.version;
    auto refused = refuse(command, {ErrorCode::kResourceTemporarilyUnavailable,
                                       "no replica of version " + std::to_string(wanted.version) +
                                           " waits: start one, and switch again"});
    if (refused) {
        first_versions_.erase(wanted.name);
    }
    return refused;
}

std::optional<Status> SwitchHandler::refuse(const Command& command, const Error& why) const {
    const bool may_pass = why.code == ErrorCode::kResourceTemporarilyUnavailable &&
                          now_ < earlier(command.given + kReplicasTimeout, command.deadline);
    return may_pass ? std::nullopt : std::optional<Status>(Unexpected{why});
}

std::optional<Status> SwitchHandler::advance_switch(const ClaimedApplication& application, Command& command) {
    const bool is_plan = command.wanted.verb == ControlVerb::kPlanSwitch;
    const auto planned = [&command](SwitchWay way) {
        command.outcome.way = way;
        return Status(Done{});
    };
    const RuleChange* open = application.rules.hand_over();
    const std::uint32_t from = application.active_version();
    const std::uint32_t to = command.wanted.version;
    Memory& memory = memories_[application.id];
    if (open != nullptr && open->logged_at == command.hand_over) {
        return std::nullopt;
    }
    const SourceState* source = leader_.applied().find(application.name);
    const bool has_halt = source != nullptr && is_halted(*source);
    if (command.switched) {
        command.ends_halt = command.ends_halt && !end(Hindrance::kHalt, application.name);
        return command.ends_halt ? std::nullopt : confirm_switch(application, command);
    }
    if (from == to && (open == nullptr || command.hand_over != 0)) {
        return is_plan ? planned(SwitchWay::kAlreadyActive) : Status(Done{});
    }
    if (command.hand_over != 0) {
        return fail(ErrorCode::kGeneric,
            "the hand-over is cancelled, and version " + std::to_string(from) + " stays active: " +
                (memory.failure.for_operator.empty() ? memory.failure.text : memory.failure.for_operator));
    }
    const Result<RuleChange> way = find_way(application, command);
    if (has_halt && (!way || way->kind == ChangeKind::kBegun)) {
        return refuse(command, {way ? ErrorCode::kGeneric : way.error().code,
                                   (way ? "a hand-over needs a writer" : way.error().message) + "; " +
                                       why_halted(application.name)});
    }
    if (!way) {
        return refuse(command, way.error());
    }
    const SwitchFacts facts = facts_of(application);
    HandOverVote vote(facts, replicas_, *way, now_);
    if (way->kind == ChangeKind::kBegun) {
        if (std::optional<Status> ready = await_voters(facts, *way, vote, command); !ready || !*ready) {
            return ready;
        }
        const auto is_tied = [](const ReplicaHeartbeat* each) { return each->build.tied_at != 0; };
        if (memory.vote && memory.vote->is_tied() && memory.vote->has_voters_of(vote) &&
            std::ranges::any_of(facts.running, is_tied)) {
            return fail(ErrorCode::kGeneric, "at the last hand-over " + memory.vote->tie());
        }
    }
    if (is_plan) {
        return planned(way->kind == ChangeKind::kInPlace ? SwitchWay::kInPlace
                       : way->kind == ChangeKind::kBegun ? SwitchWay::kByHandOver
                                                         : SwitchWay::kByUndoing);
    }
    if (log(application, *way)) {
        memory = {memory.thrown, command.deadline};
        if (way->kind == ChangeKind::kBegun) {
            memory.vote = std::move(vote);
            command.hand_over = way->logged_at;
        } else {
            command.switched = now_;
            command.ends_halt = has_halt;
        }
    }
    return std::nullopt;
}

std::optional<Status> SwitchHandler::await_voters(
    const SwitchFacts& facts, const RuleChange& way, const HandOverVote& vote, Command& command) {
    const bool may_wait = now_ < command.given + (command.deadline - command.given) / 2;
    const auto wait_or_refuse = [may_wait](std::string why) {
        return may_wait ? std::nullopt : std::optional<Status>(fail(ErrorCode::kGeneric, std::move(why)));
    };
    if (const std::string silent = vote.needed_but_silent(); !silent.empty()) {
        return wait_or_refuse(
            "the hand-over cannot find the majority's state without " + silent +
            ": switch again when they answer, or when their sessions have ended after `session-timeout`");
    }
    const bool lacks_writer = !way.is_parked && facts.source != nullptr && !has_live_writer(facts) &&
                              !FULMAR_PLANTED(kStandbyHandsOver);
    if (const std::string writer = lacks_writer ? recovering_writer(facts, replicas_) : ""; !writer.empty()) {
        const RegisteredReplica* last = replicas_.find(facts.application.id, writer);
        // A replica reports nothing inside an entry of the log, which may hold many slow messages.
        const bool moves = last != nullptr &&
                           now_ - memories_[facts.application.id].recovered_at < RegisteredReplicas::kMemory;
        command.outcome.awaited = moves && !may_wait ? "the writer " + quote(writer) + " has reached index " +
                                                           std::to_string(last->said.applied) + " of " +
                                                           std::to_string(leader_.last_index())
                                                     : "";
        return wait_or_refuse("the hand-over needs the state of the writer " + quote(writer) +
                              ", which has not caught up: switch again when it is live");
    }
    if (lacks_writer) {
        // A supervisor may be about to start one again.
        return refuse(command,
            {ErrorCode::kResourceTemporarilyUnavailable,
                "no writer of " + quote(facts.application.name) +
                    " is live, and a standby's state may differ from the answers: start a writer, or let a standby write with " +
                    config::advised({"sequencer promote", {facts.application.name}}) +
                    "; see \"Switches\" in CHANGELOG.md"});
    }
    // Gateways would wait for the vote of a replica that has just died.
    const auto is_heard = [&](const ReplicaHeartbeat* each) { return is_heard_since(*each, command.given); };
    return may_wait && !std::ranges::all_of(facts.running, is_heard) ? std::nullopt
                                                                     : std::optional<Status>(Done{});
}

Result<RuleChange> SwitchHandler::find_way(const ClaimedApplication& application, const Command& command) {
    SwitchFacts facts = facts_of(application);
    // A waiting replica has no session whose end would show its death, so it must be heard again.
    std::erase_if(
        facts.waiting, [&](const ReplicaHeartbeat* each) { return !is_heard_since(*each, command.given); });
    if (auto way_out = try_way_out(facts, command)) {
        return *std::move(way_out);
    }
    const std::uint32_t to = command.wanted.version;
    const Result<ChangeKind> way = choose_way(facts, to);
    if (way) {
        return change_now(*way, application.active_version(), to);
    }
    if (const std::uint64_t index = stopped_at(application); index != 0) {
        return fail(way.error().code,
            why_stuck(application, index) +
                ", and only it has the state: start one of its replicas again, so that it parks there and can hand over");
    }
    if (memories_[application.id].failure.is_by_new_leader) {
        return fail(way.error().code,
            "a change of leader has cancelled the last hand-over, and " + way.error().message);
    }
    return Unexpected{with_hang(faults_of(application), way.error())};
}

/// The switch is committed. The operator also wants to know whether on_version has ended the replicas.
std::optional<Status> SwitchHandler::confirm_switch(
    const ClaimedApplication& application, const Command& command) {
    if (memories_[application.id].has_switched) {
        return Done{};
    }
    if (const std::uint64_t index = stopped_at(application); index != 0) {
        return fail(ErrorCode::kGeneric, "the switch is logged, but " + why_stuck(application, index) +
                                             ": `fulmar sequencer status` says what helps");
    }
    const bool is_late =
        now_ >= earlier(command.switched.value_or(now_) + kReplicasTimeout, command.deadline);
    return is_late ? std::optional<Status>(Done{}) : std::nullopt;
}

std::optional<Status> SwitchHandler::advance_cancel(const ClaimedApplication& application, Command& command) {
    const RuleChange* open = application.rules.hand_over();
    if (command.hand_over != 0 && (open == nullptr || open->logged_at != command.hand_over)) {
        return Done{};
    }
    if (open == nullptr) {
        return fail(ErrorCode::kGeneric, quote(application.name) + " has no open hand-over, and version " +
                                             std::to_string(application.active_version()) +
                                             " is active: use --to for another one");
    }
    command.hand_over = open->logged_at;
    memories_[application.id].failure = {"an operator has ended it"};
    return std::nullopt;
}

std::optional<Status> SwitchHandler::advance_skip(const ClaimedApplication& application, Command& command) {
    // Several timers and a message may fail at one index.
    const auto is_its_skip = [&](const RuleChange& each) {
        return each.is_skip() && each.index == command.wanted.index;
    };
    if (command.has_skipped || (stopped_at(application) != command.wanted.index &&
                                   std::ranges::any_of(application.rules.changes(), is_its_skip))) {
        return Done{};
    }
    const SwitchFacts facts = facts_of(application);
    const std::uint64_t outputs = facts.source == nullptr ? 0 : leader_.last_taken(*facts.source);
    if (const Status allowed =
            check_skip(facts, memories_[application.id].thrown, command.wanted.index, outputs);
        !allowed) {
        return refuse(command, with_hang(faults_of(application), allowed.error()));
    }
    RuleChange change = change_now(ChangeKind::kSkipped);
    change.index = command.wanted.index;
    if (const Fault& fault = memories_[application.id].thrown.fault; fault.callback == Callback::kTimer) {
        change.kind = ChangeKind::kTimerSkipped;
        change.set_number(fault.timer);
    }
    command.has_skipped = log(application, change);
    return std::nullopt;
}

}  // namespace fulmar::sequencer
