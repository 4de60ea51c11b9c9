#include "sequencer/leader/control/operator_commands.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "cluster/state_machine.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kLoggingTimeoutMax = seconds(3600);
/// A hand-over is cancelled at its deadline, and the answer waits for that entry.
constexpr Duration kCancelTimeout = seconds(1);

std::optional<std::uint64_t> decimal_in(const std::string& text) {
    std::uint64_t number = 0;
    const char* const end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, number);
    return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(number) : std::nullopt;
}

}  // namespace

void OperatorCommands::execute(
    std::span<const std::byte> command, raft::MemberId from, Instant now, cluster::Layer::CommandDone done) {
    const auto decoded = sbe::Decoder<SequencerCommand>::decode(command);
    if (!decoded || !sbe::known<ControlVerbType>(decoded->get<"verb">())) {
        return done(cluster::kUnknownCommand);
    }
    const ReplicaInstructions::Step wanted{.verb = decoded->get<"verb">(),
        .application = std::string(decoded->data<"name">()),
        .replica = std::string(decoded->data<"replica">()),
        .author = cluster::claimed_author(command.subspan(decoded->encoded_length()), from)};
    const Duration timeout = nanoseconds(decoded->get<"timeout">());
    if (std::max(wanted.application.size(), wanted.replica.size()) > Leader::kNameMax) {
        done({"names have at most 255 characters"});
    } else if (is_instruction(wanted.verb)) {
        leader_.instructions().take(
            wanted, timeout, [done = std::move(done)](std::string_view refusal) { done({refusal}); }, now);
    } else {
        log(wanted, timeout, now, std::move(done));
    }
}

void OperatorCommands::log(const ReplicaInstructions::Step& wanted, Duration timeout, Instant now,
    cluster::Layer::CommandDone done) {
    const bool changes_rules = wanted.verb >= ControlVerb::kSwitch;
    const auto number = wanted.verb == ControlVerb::kCancelSwitch ? 0 : decimal_in(wanted.replica);
    const Instant deadline = now + std::clamp(timeout, Duration{}, kLoggingTimeoutMax);
    if (wanted.verb != ControlVerb::kHalt && !changes_rules && !retention_.is_active()) {
        done(
            {"the cluster is at level 1, where members keep neither claims nor applications' snapshots: raise it "
             "with `fulmar cluster upgrade`"});
    } else if (pending_.size() >= kPendingMax) {
        done({"too many commands wait for the leader: try again", true});
    } else if (!changes_rules) {
        pending_.push_back({std::move(done), wanted, member_.leadership.term, deadline});
    } else if (!number || (wanted.verb != ControlVerb::kSkip && *number > UINT32_MAX)) {
        done({"a version or an index must be a number: `fulmar sequencer status` shows them"});
    } else {
        pending_.push_back({std::move(done), wanted, member_.leadership.term, deadline + kCancelTimeout,
            std::nullopt, SwitchHandler::Command{wanted.verb, wanted.application, *number, now, deadline}});
    }
}

bool OperatorCommands::advance(Pending& command, Instant now) {
    if (!member_.leadership.is_ours || member_.leadership.term != command.term) {
        command.done({"the leader has changed: run the command again", true});
        return true;
    }
    if (const auto logged = command.logged_until || !leader_.is_leading() ? std::nullopt : act(command)) {
        if (!*logged) {
            command.done({logged->error().message});
            return true;
        }
        command.logged_until = command.change ? 0 : member_.appender.position();
    }
    const bool is_done = command.logged_until && member_.state.position() >= *command.logged_until;
    if (!is_done && now < command.deadline) {
        return false;
    }
    if (!command.logged_until) {
        member_.appender.finish(command.record, false);
    }
    command.done({is_done ? "" : "the command did not reach the log in time: run it again"});
    return true;
}

std::optional<Status> OperatorCommands::act(Pending& command) {
    cluster::LogAppender& appender = member_.appender;
    std::optional<Status> result = appender.act(command.record,
        [&] { return command.change ? switches_.advance(*command.change) : append(command.wanted); });
    if (command.change && command.change->hand_over != 0) {
        appender.begin(command.record);  // The switch handler logs a cancellation later.
    }
    if (result) {
        appender.finish(command.record, result->has_value());
    }
    return result;
}

std::optional<Status> OperatorCommands::append(const ReplicaInstructions::Step& wanted) {
    switch (wanted.verb) {
        case ControlVerb::kRetire: return retire(wanted.application, wanted.replica == kGiveUp);
        case ControlVerb::kDropSnapshot: return drop_snapshot(wanted.application, wanted.replica);
        default: return leader_.halt(wanted.application);
    }
}

/// Each step may be repeated. The halt and the retirement are appended in one call, so that no writer can
/// open the name between them.
std::optional<Status> OperatorCommands::retire(const std::string& name, bool gives_up) {
    const Claims& claims = retention_.claims();
    const auto backups = member_.state.backups();
    const bool is_backup = std::ranges::find(backups, name, &cluster::BackupClaim::name) != backups.end();
    const bool is_source = leader_.applied().find(name) != nullptr;
    const bool is_known = is_source || claims.find(name) != nullptr;
    if (Status allowed = retention_.may_retire(name, gives_up); !allowed) {
        return allowed;
    }
    if (is_backup && !member_.appender.append_backup_retired(name)) {
        return std::nullopt;
    }
    if (!is_known || claims.is_retired(name)) {
        return Done{};
    }
    if (is_source) {
        if (std::optional<Status> halted = leader_.halt(name); !halted || !*halted) {
            return halted;
        }
    }
    if (!retention_.log_retired(name)) {
        return std::nullopt;
    }
    leader_.versions().on_retired(name);
    return Done{};
}

std::optional<Status> OperatorCommands::drop_snapshot(const std::string& name, const std::string& index) {
    const auto number = decimal_in(index);
    if (!number && index != kEarlier) {
        return fail(ErrorCode::kGeneric,
            quote(index) + " is no index: `fulmar sequencer status` lists the snapshots");
    }
    Status done = number ? retention_.withdraw(name, *number) : retention_.drop_earlier(name);
    if (!done && done.error().code == ErrorCode::kResourceTemporarilyUnavailable) {
        return std::nullopt;
    }
    return done;
}

}  // namespace fulmar::sequencer
