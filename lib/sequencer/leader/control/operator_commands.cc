#include "sequencer/leader/control/operator_commands.h"

#include <algorithm>
#include <utility>

#include "cluster/state_machine.h"
#include "cluster_member/tenants.h"
#include "sequencer/leader/control/operator_wire.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/keeping_entries.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

static_assert(ControlCommand::kNameMax <= Leader::kNameMax, "the leader logs the names of a command");

constexpr Duration kLoggingTimeoutMax = seconds(3600);
/// A hand-over is cancelled at its deadline, and the answer waits for that entry.
constexpr Duration kCancelTimeout = seconds(1);

}  // namespace

void OperatorCommands::execute(
    std::span<const std::byte> command, raft::MemberId from, Instant now, cluster::Layer::CommandDone done) {
    const auto decoded = sbe::Decoder<SequencerCommand>::decode(command);
    if (!decoded || !sbe::known<ControlVerbType>(decoded->get<"verb">())) {
        return done(cluster::kUnknownCommand);
    }
    Result<ControlCommand> wanted = decode_command(*decoded);
    if (!wanted) {
        return done({wanted.error().message});
    }
    GivenCommand given{*std::move(wanted),
        cluster::claimed_author(command.subspan(decoded->encoded_length()), from),
        nanoseconds(decoded->get<"timeout">()), [done = std::move(done)](const ControlOutcome& outcome) {
            done({encode_outcome(outcome), outcome.is_transient});
        }};
    if (is_instruction(given.command.verb)) {
        leader_.instructions().take(given, std::nullopt, now);
    } else {
        log(std::move(given), now);
    }
}

void OperatorCommands::log(GivenCommand given, Instant now) {
    const bool changes_rules =
        given.command.verb >= ControlVerb::kSwitch && given.command.verb != ControlVerb::kLimit;
    const Instant deadline = now + std::clamp(given.timeout, Duration{}, kLoggingTimeoutMax);
    if (pending_.size() >= kPendingMax) {
        given.answer({"too many commands wait for the leader: try again", true});
    } else if (!changes_rules) {
        pending_.push_back({std::move(given), member_.leadership.term, deadline});
    } else {
        SwitchHandler::Command change{given.command, now, deadline};
        pending_.push_back({std::move(given), member_.leadership.term, deadline + kCancelTimeout,
            std::nullopt, std::move(change)});
    }
}

bool OperatorCommands::advance(Pending& command, Instant now) {
    if (!member_.leadership.is_ours || member_.leadership.term != command.term) {
        command.given.answer({"the leader has changed: run the command again", true});
        return true;
    }
    if (const auto logged = command.logged_until || !leader_.is_leading() ? std::nullopt : act(command)) {
        if (!*logged) {
            command.given.answer({.refusal = logged->error().message,
                .awaited = command.change ? command.change->outcome.awaited : ""});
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
    if (is_done) {
        command.given.answer(
            command.change ? command.change->outcome : ControlOutcome{.explanation = command.warning});
    } else {
        command.given.answer({"the command did not reach the log in time: run it again"});
    }
    return true;
}

std::optional<Status> OperatorCommands::act(Pending& command) {
    cluster::LogAppender& appender = member_.appender;
    std::optional<Status> result = appender.act(command.record,
        [&] { return command.change ? switches_.advance(*command.change) : append(command); });
    if (command.change && command.change->hand_over != 0) {
        appender.begin(command.record);  // The switch handler logs a cancellation later.
    }
    if (result) {
        appender.finish(command.record, result->has_value());
    }
    return result;
}

std::optional<Status> OperatorCommands::append(Pending& command) {
    const ControlCommand& wanted = command.given.command;
    switch (wanted.verb) {
        case ControlVerb::kRetire: return retire(wanted.name, wanted.gives_up_state);
        case ControlVerb::kDropSnapshot: return drop_snapshot(wanted);
        case ControlVerb::kLimit: return limit(wanted, command.warning);
        default: return switches_.halt(wanted.name);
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

std::optional<Status> OperatorCommands::limit(const ControlCommand& wanted, std::string& warning) {
    const Claims::Limits& limits = retention_.claims().limits();
    const auto is_covered = [&](const SourceState& each) { return GatewayLimits::covers(wanted.name, each); };
    const auto is_of_name = [&](const auto& each) { return each.first.first == wanted.name; };
    const bool has_opened = std::ranges::any_of(leader_.applied().sources(), is_covered);
    const bool has_tenants = cluster::admits_tenants(member_.options);
    const std::string unknown = "no gateway or tenant has opened as " + quote(wanted.name) +
                                ": `fulmar sequencer status` lists the names" +
                                (has_tenants ? ", and a tenant's is its prefix without the dot" : "");
    warning = has_opened || wanted.rate == kNoLimit ? "" : "the limit is stored, but so far " + unknown;
    if (!limits.contains({wanted.name, wanted.application})) {
        const SourceState* application = leader_.applied().find(wanted.application);
        if (!has_opened) {
            if (leader_.applied().find(wanted.name) != nullptr) {
                return fail(ErrorCode::kGeneric,
                    quote(wanted.name) +
                        " is an application, and limits are on gateways: name a gateway, and give the application with --to");
            }
            // A tenant must be confined before it gets its key. Any other unknown name is a mistake.
            const bool may_be_tenant =
                has_tenants && !wanted.name.empty() && wanted.name.find('.') == std::string::npos;
            if (!may_be_tenant || (wanted.rate == kNoLimit && std::ranges::none_of(limits, is_of_name))) {
                return fail(ErrorCode::kGeneric, unknown);
            }
        }
        if (!wanted.application.empty() &&
            (application == nullptr || application->kind != SourceKind::kGroup)) {
            return fail(ErrorCode::kGeneric, "the cluster has no application " + quote(wanted.application) +
                                                 ": `fulmar sequencer status` lists the names");
        }
        if (wanted.rate == kNoLimit && std::ranges::any_of(limits, is_of_name)) {
            return fail(ErrorCode::kGeneric,
                quote(wanted.name) +
                    " has limits only with another --to: `fulmar status` says how to remove each");
        }
        if (wanted.rate != kNoLimit && limits.size() >= GatewayLimits::kLimitsMax) {
            return fail(ErrorCode::kGeneric,
                "the cluster has 1,024 limits, and takes no more: remove one with --remove");
        }
    }
    const EntryStamp stamp{member_.appender.term(), member_.appender.time_ns()};
    const bool is_appended =
        leader_.append_unindexed(limited_entry(stamp, wanted.name, wanted.application, wanted.rate));
    return is_appended ? std::optional<Status>(Done{}) : std::nullopt;
}

std::optional<Status> OperatorCommands::drop_snapshot(const ControlCommand& wanted) {
    Status done = wanted.drops_earlier ? retention_.drop_earlier(wanted.name)
                                       : retention_.withdraw(wanted.name, wanted.index);
    if (!done && done.error().code == ErrorCode::kResourceTemporarilyUnavailable) {
        return std::nullopt;
    }
    return done;
}

}  // namespace fulmar::sequencer
