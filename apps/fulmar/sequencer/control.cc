// fulmar sequencer continue, halt, promote, retire, skip, snapshot and switch: what operators do to writers
// by way of the log.
#include "apps/fulmar/sequencer/control.h"

#include <chrono>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "apps/fulmar/cluster/await_call.h"
#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/sequencer/verbs.h"
#include "apps/fulmar/stored/order_notes.h"
#include "apps/fulmar/stream_options.h"
#include "base/printable.h"
#include "cluster_client/connector.h"
#include "config/text.h"
#include "operator_client/sequencer_calls.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::cli {

namespace {

using sequencer::ControlCommand;
using sequencer::ControlOutcome;
using sequencer::ControlVerb;
using sequencer::SwitchWay;

struct ControlOptions {
    Common common;
    MemberLogin login;
    ControlCommand command;  ///< Its verb is set for each step.
    bool frees_log = false;
};

CallResult<std::unique_ptr<cluster_client::Session>> open_session(
    Client& client, const ControlOptions& options) {
    FULMAR_TRY(session, options.login.session_options(client, "fulmar-sequencer"));
    FULMAR_TRY(connector, cluster_client::Connector::create(client, std::move(session)));
    Waiter waiter(client);
    DriverCheck driver;
    for (;;) {
        FULMAR_TRY_VOID(driver.poll(client));
        auto polled = connector->poll();
        if (!polled && polled.error().cluster_code == ClusterErrorCode::kRefused &&
            polled.error().code == ErrorCode::kResourceTemporarilyUnavailable) {
            return fail(polled.error().code,
                polled.error().message +
                    "; this command needs no session on a member's machine, with --dir and that member's `driver-dir` in place of --members");
        }
        FULMAR_TRY(opened, std::move(polled));
        if (opened != nullptr) {
            return opened;
        }
        if (!await_news(waiter)) {
            return fail(
                ErrorCode::kGeneric, fmt::format("interrupted while waiting for {}", connector->step()));
        }
    }
}

CallResult<ControlOutcome> command_as_admin(const ControlOptions& options) {
    FULMAR_TRY(client, ToolClient::open(options.common, "sequencer"));
    FULMAR_TRY(session, open_session(*client, options));
    operator_client::SequencerSessionCall call(*session, options.command,
        {client->next_correlation_id(), client->now() + options.login.timeout(),
            {.options = options.login.as_options()}});
    DriverCheck driver;
    return await_call(*client, call, &driver);
}

/// Uses a member's directory unless the operator logs in, or names a cluster that has no member here.
CallResult<ControlOutcome> give_command_once(const ControlOptions& options) {
    FULMAR_TRY(line, OperatorLine::open_instead_of_login(options.common, "sequencer", options.login));
    return line != nullptr ? line->control(options.command) : command_as_admin(options);
}

/// With --members the command outlasts this machine's member, as it outlasts a leader. `options` then name
/// that member's directory no longer.
CallResult<ControlOutcome> give_command(ControlOptions& options, ControlVerb verb) {
    options.command.verb = verb;
    const auto begin = std::chrono::steady_clock::now();
    ControlOptions attempt = options;
    for (;;) {
        CallResult<ControlOutcome> done = give_command_once(attempt);
        const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begin;
        attempt.login.timeout_s = options.login.timeout_s - taken.count();
        if (!has_failed_by(done, CallCause::kDriverEnded) || options.login.addresses.members.empty() ||
            attempt.login.timeout_s <= 0) {
            return done;
        }
        fmt::print(stderr,
            "fulmar sequencer: this machine's member or driver has ended, so the command goes to the other members\n");
        attempt.common.dir = options.common.dir = default_directory();
    }
}

std::string outcome_text(const ControlCommand& command) {
    const std::string name = "'" + command.name + "'";
    const std::string replica = "replica '" + command.replica + "' of " + name;
    const std::string index = std::to_string(command.index);
    const std::string version = std::to_string(command.version);
    switch (command.verb) {
        case ControlVerb::kHalt: return name + " is halted: its writers end, and nobody waits for it";
        case ControlVerb::kContinue:
            return name + " goes on with the replicas that agree with the order, and parked ones try again";
        case ControlVerb::kPromote:
            return (command.replica.empty() ? "a standby of " + name : replica) + " writes now";
        case ControlVerb::kRetire:
            return name + " is retired: its programs end, and the members keep nothing for it";
        case ControlVerb::kDropSnapshot:
            return "the snapshot of " + name + " at index " + index +
                   " is withdrawn: replicas that start now use another one";
        case ControlVerb::kSkip:
            return name + " skips index " + index +
                   ": parked replicas go on, and those that have ended can start again";
        case ControlVerb::kCancelSwitch:
            return "the hand-over of " + name + " is cancelled: its active version goes on";
        case ControlVerb::kSwitch: return name + " has switched to version " + version;
        case ControlVerb::kPlanSwitch: return name + " would switch to version " + version;
        case ControlVerb::kLimit:
            return name + " " + limit_text(command.rate, command.application) +
                   (command.rate < 0 ? "" : ", unless `fulmar status` lists a more exact limit");
        case ControlVerb::kPlanChecks:
        case ControlVerb::kSnapshot: break;
    }
    if (!command.replica.empty()) {
        return replica + " has stored a snapshot";
    }
    return "each replica" + (command.name.empty() ? "" : " of " + name) +
           " that keeps snapshots has stored one";
}

std::string check_name(const std::string& name) {
    return name.size() <= ControlCommand::kNameMax ? "" : "names have at most 255 characters";
}

std::string check_index(const std::string& text) {
    return config::parse_int64(text).value_or(0) > 0
               ? ""
               : "must be an index, as `fulmar sequencer status` lists them";
}

std::string check_rate(const std::string& text) {
    const std::int64_t rate = config::parse_int64(text).value_or(-1);
    return rate >= 0 && rate <= sequencer::kLimitMax
               ? ""
               : "must be a whole number of messages a second, from 0 to 1000000000";
}

/// Adds the options that all these verbs have. The names that they take differ.
std::shared_ptr<ControlOptions> add_control_options(CLI::App& verb) {
    auto options = std::make_shared<ControlOptions>();
    add_common(verb, options->common);
    add_member_login(verb, options->login, "one of the members' `admins`");
    verb.get_option("--members")
        ->required(false)
        ->description("the members' addresses, for an admin on another machine: 0=host:port,1=host:port,...");
    verb.get_option("--dir")->description(
        "the `driver-dir` of any member, which is enough; with --members, any driver's directory");
    return options;
}

CLI::Option* add_name(CLI::App& verb, const char* what, std::string& name, const char* help) {
    return verb.add_option(what, name, help)->check(check_name);
}

/// Says what a hand-over would not check, and returns that for JSON.
nlohmann::ordered_json warn_of_unchecked(ControlOptions& options) {
    const auto checked = give_command(options, ControlVerb::kPlanChecks);
    if (!checked || checked->unchecked.empty()) {
        return nullptr;
    }
    std::string warning = "a loss of state would go unnoticed: " + checked->unchecked;
    if (!options.common.json) {
        fmt::print("{}\n", warning);
        (void)std::fflush(stdout);
    }
    return warning;
}

/// Repeats the command while the leader waits for a writer that makes progress.
CallResult<ControlOutcome> give_after_writer(ControlOptions& options, ControlVerb verb) {
    for (;;) {
        FULMAR_TRY(outcome, give_command(options, verb));
        if (outcome.awaited.empty()) {
            return outcome;
        }
        fmt::print(
            stderr, "fulmar sequencer switch: waiting, because {}\n", base::printable(outcome.awaited));
    }
}

/// Asks for the way first, so that the operator knows whether gateways are about to wait.
Status switch_version(ControlOptions& options, bool is_dry_run) {
    FULMAR_TRY(plan, give_after_writer(options, ControlVerb::kPlanSwitch));
    if (!plan.way) {
        return Done{};
    }
    const SwitchWay way = *plan.way;
    const ControlCommand planned = options.command;
    const auto unchecked = way == SwitchWay::kByHandOver ? warn_of_unchecked(options) : nullptr;
    const bool switches = !is_dry_run && way != SwitchWay::kAlreadyActive;
    if (switches && way == SwitchWay::kByHandOver && !options.common.json) {
        fmt::print(stderr,
            "handing over to version {}, for up to {} s; gateways wait unless the application is optional\n",
            planned.version, options.login.timeout().ns / seconds(1).ns);
    }
    if (switches) {
        FULMAR_TRY_VOID(give_after_writer(options, ControlVerb::kSwitch));
    }
    const std::string how(sequencer::to_string(way));
    std::string text = way == SwitchWay::kAlreadyActive
                           ? fmt::format("version {} of '{}' is {}", planned.version, planned.name, how)
                           : outcome_text(switches ? options.command : planned) + " " + how;
    if (way == SwitchWay::kByHandOver) {
        text +=
            "; a hand-over does not compare the migrated state with the former one, but the new build's --replay does";
    }
    if (way == SwitchWay::kByUndoing) {
        text += "; the other version has written nothing, but its effects outside the order are not undone";
    }
    if (options.common.json) {
        print_json(
            {{"pass", true}, {"finished", true}, {"outcome", text}, {"way", how}, {"unchecked", unchecked}});
    } else {
        print_outcome(options.common, text);
    }
    return Done{};
}

/// An application claims the log from the older of its last two snapshots, so only the new one may stay.
Status free_log(ControlOptions& options) {
    FULMAR_TRY_VOID(give_command(options, ControlVerb::kSnapshot));
    options.command.drops_earlier = true;
    FULMAR_TRY_VOID(give_command(options, ControlVerb::kDropSnapshot));
    const std::string& name = options.command.name;
    print_outcome(options.common,
        (name.empty() ? "each application" : "'" + name + "'") +
            " claims only the log after its new snapshot; the members remove the rest unless `retention` or another claim keeps it");
    return Done{};
}

Run run_control(std::shared_ptr<ControlOptions> options, ControlVerb asked, std::string name) {
    return [options = std::move(options), asked, name = "sequencer " + std::move(name)] {
        watch_signals();
        if (options->frees_log) {
            const Status done = free_log(*options);
            return done ? kExitPass : report(name, done.error());
        }
        const bool drops = asked == ControlVerb::kSnapshot && options->command.index != 0;
        const auto done = give_command(*options, drops ? ControlVerb::kDropSnapshot : asked);
        if (!done) {
            return report(name, done.error());
        }
        const bool warns = asked == ControlVerb::kLimit && !done->explanation.empty();
        if (warns) {
            (void)report(name, {ErrorCode::kGeneric, "warning: " + done->explanation});
        }
        if (warns && options->common.json) {
            print_json({{"pass", true}, {"finished", true}, {"outcome", outcome_text(options->command)},
                {"warning", done->explanation}});
            return kExitPass;
        }
        print_outcome(options->common,
            done->explanation.empty() || warns ? outcome_text(options->command) : done->explanation);
        return kExitPass;
    };
}

}  // namespace

CallResult<ControlOutcome> give_sequencer_command(
    const Common& common, const MemberLogin& login, const ControlCommand& command) {
    return give_command_once({common, login, command});
}

Run add_sequencer_continue(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand("continue",
        "end a halt, release an application that is held because its replicas differ, or let parked replicas try again");
    auto options = add_control_options(*verb);
    add_name(*verb, "APPLICATION", options->command.name, "the name under which its replicas write")
        ->required();
    verb->footer(
        "A halted application or gateway may write again, with the same build.\n"
        "An application is held when at least half of its replicas differ from the order; `fulmar\n"
        "sequencer status` names them. From this command on the order stands as it is: the replicas that agree\n"
        "with it write again, and those that differ write nothing. `fulmar sequencer halt` ends all of them instead.\n"
        "If none agrees, those that differ write again. A corrected build passes the accepted answers at each start.");
    options->command.wants_explanation = true;
    return run_control(std::move(options), ControlVerb::kContinue, "continue");
}

Run add_sequencer_halt(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand(
        "halt", "stop everything that writes under a name: a gateway, or all replicas of an application");
    auto options = add_control_options(*verb);
    add_name(*verb, "SOURCE", options->command.name, "the name, as `fulmar sequencer status` shows it")
        ->required();
    verb->footer(
        "The programs that write under the name are notified and stop. They stay out when they start again, until\n"
        "`fulmar sequencer continue`. Another build of an application ends the halt too. The members\n"
        "keep the application's snapshots and log; `fulmar sequencer retire` gives those up.");
    return run_control(std::move(options), ControlVerb::kHalt, "halt");
}

Run add_sequencer_limit(CLI::App& sequencer) {
    auto* verb =
        sequencer.add_subcommand("limit", "limit the messages of a gateway or a tenant, or shut it out");
    auto options = add_control_options(*verb);
    add_name(*verb, "NAME", options->command.name,
        "a gateway, a name that gateways share, or a tenant such as acme")
        ->required();
    const auto set_rate = [options](const std::string& text) {
        options->command.rate = config::parse_int64(text).value_or(0);
    };
    auto* rate =
        verb->add_option_function<std::string>("--rate", set_rate, "messages a second; 0 refuses all of them")
            ->type_name("N")
            ->check(check_rate);
    const auto* removes = verb->add_flag_callback(
                                  "--remove", [] {}, "remove the limit that was given with the same --to")
                              ->excludes(rate);
    add_name(*verb, "--to", options->command.application, "limit only the messages to this application")
        ->type_name("APPLICATION")
        ->check([](const std::string& name) {
            return name.empty() ? "name an application, or leave --to out" : "";
        });
    verb->parse_complete_callback([rate, removes] {
        if (rate->empty() && removes->empty()) {
            throw CLI::RequiredError("--rate or --remove");
        }
    });
    verb->footer(
        "Messages beyond the rate wait in their gateway, which refuses requests that would be answered too late.\n"
        "All gateways under the name share the rate. The limit is in the log, so it outlasts new openings,\n"
        "elections and restarts. A tenant may get it before it has opened. `fulmar status` lists the limits.");
    return run_control(std::move(options), ControlVerb::kLimit, "limit");
}

Run add_sequencer_promote(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand("promote", "let an application's standby write what it computes");
    auto options = add_control_options(*verb);
    add_name(*verb, "APPLICATION", options->command.name, "the name under which its replicas write")
        ->required();
    add_name(*verb, "REPLICA", options->command.replica, "the standby's --replica; default: every standby");
    verb->footer(
        "The command ends when the standby writes. Other replicas go on as before: the order has each message\n"
        "once. A promoted replica that is started again with --standby is a standby again.");
    return run_control(std::move(options), ControlVerb::kPromote, "promote");
}

Run add_sequencer_retire(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand(
        "retire", "give up an application, a gateway or a backup, and all that the members keep for it");
    auto options = add_control_options(*verb);
    add_name(*verb, "NAME", options->command.name, "the name, as `fulmar sequencer status` shows it")
        ->required();
    verb->add_flag_callback(
        "--give-up", [options] { options->command.gives_up_state = true; },
        "erase an application's state; without this, an application is not retired");
    verb->footer(
        "The programs that run under the name end. The members remove its snapshots, keep no log for it, and\n"
        "hide it from the status. This cannot be undone: an application that starts again under the name\n"
        "begins with an empty state. `fulmar sequencer halt` stops an application and keeps its state.");
    return run_control(std::move(options), ControlVerb::kRetire, "retire");
}

Run add_sequencer_snapshot(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand("snapshot", "have applications store snapshots now");
    auto options = add_control_options(*verb);
    auto* application =
        add_name(*verb, "APPLICATION", options->command.name, "the application; default: all");
    auto* replica =
        add_name(*verb, "REPLICA", options->command.replica, "the replica; default: each one that writes");
    verb->add_option("--drop", options->command.index,
            "take none, but withdraw the application's snapshot at this index")
        ->type_name("INDEX")
        ->check(check_index)
        ->needs(application)
        ->excludes(replica);
    verb->add_flag("--free-log", options->frees_log,
            "then drop the earlier snapshots and their claim on the log; you cannot go back to them")
        ->excludes("--drop");
    verb->footer(
        "Replicas take them one after another, since a replica handles no messages while it takes one. The\n"
        "command ends when the members keep all of them. If a replica takes none, the command asks the others,\n"
        "says what each did, and fails. The leader also asks for snapshots by itself as the log grows.");
    return run_control(std::move(options), ControlVerb::kSnapshot, "snapshot");
}

Run add_sequencer_skip(CLI::App& sequencer) {
    auto* verb = sequencer.add_subcommand(
        "skip", "let an application pass a message or a timer at which all its replicas throw or die");
    auto options = add_control_options(*verb);
    add_name(*verb, "APPLICATION", options->command.name, "the name under which its replicas write")
        ->required();
    // CLI11 would read a number with a leading zero as octal.
    const auto set_index = [options](const std::string& text) {
        options->command.index = static_cast<std::uint64_t>(config::parse_int64(text).value_or(0));
    };
    verb->add_option_function<std::string>(
            "INDEX", set_index, "the index that `fulmar sequencer status` names")
        ->required()
        ->check(check_index);
    verb->footer(
        "The application gets on_skipped in place of on_message, now and in every replay. The message stays in\n"
        "the order for everybody else. A message that a replica has handled cannot be skipped.");
    return run_control(std::move(options), ControlVerb::kSkip, "skip");
}

Run add_sequencer_switch(CLI::App& sequencer) {
    auto* verb =
        sequencer.add_subcommand("switch", "make another version of an application active, or go back");
    auto options = add_control_options(*verb);
    add_name(*verb, "APPLICATION", options->command.name, "the name under which its replicas write")
        ->required();
    auto* to = verb->add_option_function<std::uint32_t>(
        "--to", [options](std::uint32_t version) { options->command.version = version; }, "the version");
    auto* dry_run =
        verb->add_flag("--dry-run")->description("say how it would switch, or why it cannot")->needs(to);
    auto* cancel = verb->add_flag("--cancel")->description("end an open hand-over")->excludes(dry_run);
    verb->footer(
        "It switches in place if all running replicas can act as both versions, and nothing pauses. Otherwise\n"
        "they hand a snapshot over to the waiting replicas of that version. Gateways wait meanwhile,\n"
        "and the leader cancels the hand-over after --timeout. If the active version is parked, the switch\n"
        "takes effect there. If it has written nothing, you can go back even though it cannot start. If the only\n"
        "writer is catching up, the command waits for as long as that one makes progress.");
    return [options, to, dry_run, cancel,
               run_cancel = run_control(options, ControlVerb::kCancelSwitch, "switch")]() -> int {
        if (cancel->count() > 0) {
            return run_cancel();
        }
        if (to->count() == 0) {
            return report("sequencer switch",
                {ErrorCode::kGeneric, "no version is given: add --to VERSION, or --cancel"}, kExitUsage);
        }
        watch_signals();
        const Status done = switch_version(*options, dry_run->count() > 0);
        return done ? kExitPass : report("sequencer switch", done.error());
    };
}

}  // namespace fulmar::cli
