#include "cluster_member/operator_commands.h"

#include <algorithm>

#include "cluster/relay_schema.h"

namespace fulmar::cluster {
namespace {

/// A command or a refusal of this length fits into a message between members.  units: bytes
constexpr std::size_t kRelayedMax = 1024;
constexpr Duration kHaltTimeoutMax = seconds(3600);

constexpr CommandOutcome kUnknownCommand{"this member does not know that command: it is of an older version"};
constexpr CommandOutcome kTooManyCommands{"too many commands wait for the leader: try again", true};

}  // namespace

bool OperatorCommands::on_message(const Direction& way, std::span<const std::byte> message) {
    if (const auto relayed = sbe::Decoder<RelayedCommand>::decode(message);
        relayed && direction_of(*relayed) == way) {
        // A member passes on a few commands in each turn at most, and each turn of chores takes all.
        if (const auto command = relayed->data<"command">(); relayed_.size() < kWaitingMax) {
            relayed_.push_back({way.from, {command.begin(), command.end()}});
        }
        return true;
    }
    const auto answered = sbe::Decoder<RelayedAnswer>::decode(message);
    if (!answered || direction_of(*answered) != way) {
        return false;
    }
    tell_(
        answered->get<"correlationId">(), {answered->data<"refusal">(), answered->get<"isTransient">() != 0});
    return true;
}

int OperatorCommands::poll(Instant now, OperatorHandler& handler) {
    const int work = static_cast<int>(relayed_.size());
    for (const Relayed& each : relayed_) {
        take(each.from, each.command, now, handler);
    }
    relayed_.clear();
    std::erase_if(halts_, [&](Halt& halt) { return advance(halt, now); });
    return work;
}

void OperatorCommands::take(
    raft::MemberId from, std::span<const std::byte> command, Instant now, OperatorHandler& handler) {
    if (const auto request = sbe::Decoder<OperatorRequest>::decode(command)) {
        const Asker asker{from, request->get<"correlationId">()};
        if (parts_.leadership.is_ours || request->get<"verb">() == OperatorVerb::kShutdown) {
            obey(asker, *request, handler);
        } else {
            pass_on(asker, command, "run the same command on its machine, with its `driver-dir` as --dir");
        }
    } else if (const auto control = sbe::Decoder<SequencerCommand>::decode(command)) {
        const Asker asker{from, control->get<"correlationId">()};
        if (parts_.leadership.is_ours) {
            obey(asker, *control, now);
        } else {
            pass_on(
                asker, command, "upgrade it, or log in as an admin with --members and --credentials-file");
        }
    }
}

void OperatorCommands::obey(
    const Asker& asker, const sbe::Decoder<OperatorRequest>& request, OperatorHandler& handler) {
    const OperatorVerb verb = request.get<"verb">();
    const bool is_local_only = verb == OperatorVerb::kShutdown || is_question(verb);
    if (!sbe::known<OperatorVerbType>(verb) || (is_local_only && asker.member != parts_.options.id)) {
        return answer(asker, kUnknownCommand);
    }
    const Status done = handler.on_verb(verb, request.get<"memberId">());
    answer(asker, done ? CommandOutcome{}
                       : CommandOutcome{done.error().message,
                             done.error().code == ErrorCode::kResourceTemporarilyUnavailable});
}

void OperatorCommands::obey(const Asker& asker, const sbe::Decoder<SequencerCommand>& command, Instant now) {
    const sequencer::ReplicaInstructions::Instructed wanted{
        command.get<"verb">(), std::string(command.data<"name">()), std::string(command.data<"replica">())};
    const Duration timeout = nanoseconds(command.get<"timeout">());
    if (!parts_.options.is_sequencer) {
        answer(asker, {kNoSequencer});
    } else if (!sbe::known<sequencer::ControlVerbType>(wanted.verb)) {
        answer(asker, kUnknownCommand);
    } else if (std::max(wanted.application.size(), wanted.replica.size()) > sequencer::Leader::kNameMax) {
        answer(asker, {"names have at most 255 characters"});
    } else if (wanted.verb != sequencer::ControlVerb::kHalt) {
        parts_.sequencer.instructions().take(
            wanted, timeout, [this, asker](std::string_view refusal) { answer(asker, {refusal}); }, now);
    } else if (halts_.size() >= kWaitingMax) {
        answer(asker, kTooManyCommands);
    } else {
        halts_.push_back({asker, wanted.application, parts_.leadership.term,
            now + std::clamp(timeout, Duration{}, kHaltTimeoutMax)});
    }
}

void OperatorCommands::pass_on(
    const Asker& asker, std::span<const std::byte> command, std::string_view if_older) {
    const raft::MemberId leader = parts_.leadership.leader;
    const std::string name = "member " + std::to_string(leader);
    if (leader == parts_.options.id) {
        answer(asker, {name + " was elected but does not serve yet: see `fulmar cluster status`", true});
    } else if (leader == raft::kNobody || asker.member != parts_.options.id) {
        answer(asker, {"there is no leader now: `fulmar cluster status` says why", true});
    } else if (!parts_.links.has_session(leader)) {
        answer(asker, {name + " leads, but does not answer this member: see `fulmar cluster status`", true});
    } else if (parts_.links.protocol(leader) < RelaySchema::kProtocol) {
        answer(asker, {name + " leads, and is of an older version: " + std::string(if_older)});
    } else if (command.size() > kRelayedMax) {
        answer(asker, {"names have at most 255 characters"});
    } else {
        parts_.links.send<RelayedCommand>(
            leader, [command](auto& relayed) { relayed.template data<"command">(command); });
    }
}

bool OperatorCommands::advance(Halt& halt, Instant now) {
    if (!parts_.leadership.is_ours || parts_.leadership.term != halt.term) {
        answer(halt.asker, {"the leader has changed: give the command again", true});
        return true;
    }
    if (const auto logged = halt.logged_until ? std::nullopt : parts_.sequencer.halt(halt.name)) {
        if (!*logged) {
            answer(halt.asker, {logged->error().message});
            return true;
        }
        halt.logged_until = parts_.log.position();
    }
    const bool is_done = halt.logged_until && parts_.state.position() >= *halt.logged_until;
    if (!is_done && now < halt.deadline) {
        return false;
    }
    answer(halt.asker, {is_done ? "" : "the log has not taken the command in time: give it again"});
    return true;
}

void OperatorCommands::answer(const Asker& asker, const CommandOutcome& outcome) {
    if (asker.member == parts_.options.id) {
        return tell_(asker.correlation_id, outcome);
    }
    parts_.links.send<RelayedAnswer>(asker.member, [&](auto& relayed) {
        relayed.template set<"correlationId">(asker.correlation_id)
            .template set<"isTransient">(outcome.is_transient ? 1 : 0);
        relayed.template data<"refusal">(outcome.refusal.substr(0, kRelayedMax));
    });
}

}  // namespace fulmar::cluster
