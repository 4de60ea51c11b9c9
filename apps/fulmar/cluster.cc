// fulmar cluster: the commands that operators give a running member, by its driver's directory or as admins.
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/remote_line.h"
#include "apps/fulmar/cluster/status.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/command.h"
#include "cluster/member_record.h"
#include "drivers/flags/number_flags.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::cli {

namespace {

using cluster::OperatorVerb;

constexpr double kEffectPause_s = 0.005;
constexpr double kSnapshotPause_s = 0.05;
constexpr double kSnapshotWait_s = 60;
/// The members may have been started a moment ago.
constexpr double kFoundingWait_s = 20;

struct ClusterOptions {
    Common common;
    MemberLogin login{.timeout_s = 5};
    std::int32_t member = -1;
    std::string address;
    std::string ingress;
    bool awaits_snapshot = false;
};

/// Returns nothing if the member is not in the membership.
std::optional<bool> has_vote(const MemberStatus& status, std::int32_t id) {
    for (const auto member : status->group<"members">()) {
        if (member.get<"id">() == id) {
            return member.get<"isVoter">() != 0;
        }
    }
    return std::nullopt;
}

bool changes_members(OperatorVerb verb) {
    return verb == OperatorVerb::kAdd || verb == OperatorVerb::kPromote || verb == OperatorVerb::kDemote ||
           verb == OperatorVerb::kRemove;
}

struct Verb {
    const char* name;
    const char* about;
    OperatorVerb verb;
    bool names_member;
    /// Whether a status shows the command's effect. It is null where the effect may take long.
    bool (*has_effect)(const MemberStatus& status, std::int32_t member);
    // What the tool says with and without the effect. {0} is the member meant, and {1} the status command.
    const char* done;
    const char* begun;
};
constexpr std::array kVerbs{
    Verb{"found", "found a new cluster, once, of a member and all that it lists", OperatorVerb::kFound, false,
        [](const MemberStatus& status, std::int32_t) {
            return status->get<"leaderId">() >= 0 &&
                   std::ranges::all_of(status->group<"members">(), [](const auto& each) {
                       return each.template get<"diskHigh">() != 0 || each.template get<"diskLow">() != 0;
                   });
        },
        "the cluster is founded",
        "the members have elected no leader yet: see {1} on each, and give the command again"},
    Verb{"transfer", "hand the leadership over to a member", OperatorVerb::kTransfer, true,
        [](const MemberStatus& status, std::int32_t member) { return status->get<"leaderId">() == member; },
        "member {0} leads now", "the leadership was offered to member {0}, which has not taken it: see {1}"},
    Verb{"snapshot", "take a snapshot, so that older log can be removed", OperatorVerb::kSnapshot, false,
        nullptr, "member {0} has stored the snapshot",
        "the members are told to take a snapshot: {1} shows it when it is stored"},
    Verb{"suspend", "stop accepting commands until resumed", OperatorVerb::kSuspend, false,
        [](const MemberStatus& status, std::int32_t) { return status->get<"isSuspended">() != 0; },
        "the cluster is suspended, and takes no commands until it is resumed",
        "the leader has taken the command to suspend, which is not applied yet: see {1}"},
    Verb{"resume", "accept commands again", OperatorVerb::kResume, false,
        [](const MemberStatus& status, std::int32_t) { return status->get<"isSuspended">() == 0; },
        "the cluster takes commands",
        "the leader has taken the command to resume, which is not applied yet: see {1}"},
    Verb{"shutdown", "shut a member down cleanly", OperatorVerb::kShutdown, false, nullptr, "",
        "member {0} is shutting down"},
    Verb{"replace", "take a member back in after its disk was replaced", OperatorVerb::kReplace, true,
        nullptr, "",
        "the leader is taking member {0} in: it gets a vote when it has caught up, unless it is a permanent learner; see {1}"},
    Verb{"add", "add a running member as a learner, which has the log but no vote", OperatorVerb::kAdd, true,
        [](const MemberStatus& status, std::int32_t member) { return has_vote(status, member).has_value(); },
        "member {0} is added, and stays a learner until it is promoted",
        "the leader has begun to add member {0}: give the command again unless {1} lists it"},
    Verb{"promote", "give a learner a vote", OperatorVerb::kPromote, true,
        [](const MemberStatus& status, std::int32_t member) {
            return has_vote(status, member).value_or(false);
        },
        "member {0} is a voter", "member {0} gets its vote when it has caught up: see {1}"},
    Verb{"demote", "take a member's vote, so that it stays a learner", OperatorVerb::kDemote, true,
        [](const MemberStatus& status, std::int32_t member) {
            return !has_vote(status, member).value_or(true);
        },
        "member {0} stays a learner until it is promoted",
        "member {0} loses its vote as soon as the other voters can do without it: see {1}"},
    Verb{"remove", "remove a member from the membership", OperatorVerb::kRemove, true,
        [](const MemberStatus& status, std::int32_t member) { return !has_vote(status, member).has_value(); },
        "member {0} is removed from the membership, and can be stopped",
        "the leader has begun to remove member {0}: keep it running until another member's status no longer lists it"},
    Verb{"upgrade", "raise the cluster's level when all members run this version; there is no way back",
        OperatorVerb::kUpgrade, false,
        [](const MemberStatus& status, std::int32_t) {
            return status->get<"level">() && status->get<"level">() == status->get<"newestLevel">();
        },
        "the cluster is at the newest level that this member knows, and members that do not know it can no longer run",
        "the leader has begun to raise the level, which is not applied yet: see {1}"},
};

/// Returns why the last snapshots of the member and its followers have failed. A service's failure has the
/// position.
std::set<std::string> snapshot_failures(const MemberStatus& status) {
    std::set<std::string> reasons;
    for (health::Trouble& each : troubles_in(status)) {
        if (each.kind == health::Kind::kSnapshotFailing && each.figures.contains("at")) {
            reasons.insert(base::printable(each.figures["reason"]));
        }
    }
    return reasons;
}

Status await_snapshot(MemberLine& line, const MemberStatus& before, Instant end) {
    const std::set<std::string> earlier_failures = snapshot_failures(before);
    std::string new_failure;
    do {
        FULMAR_TRY(status, line.status());
        if (status->get<"snapshotPosition">() > before->get<"commitPosition">()) {
            return Done{};
        }
        for (const std::string& failure : snapshot_failures(status)) {
            if (new_failure.empty() && !earlier_failures.contains(failure)) {
                new_failure = failure;
                end =
                    earlier(end, line.now() + seconds(2));  // It may be that of an automatic one just before.
            }
        }
    } while (line.now() < end && wait_seconds(kSnapshotPause_s));
    if (!new_failure.empty()) {
        return fail(ErrorCode::kGeneric, "at least one member could not take it: " + new_failure);
    }
    return fail(ErrorCode::kGeneric, "no new snapshot is stored yet: see " + line.reach().advised("status") +
                                         ", or give a longer --timeout");
}

/// Returns whether the effect was seen.
Result<bool> carry_out(MemberLine& line, const Verb& known, const MemberStatus& before, std::int32_t member,
    const ClusterOptions& options) {
    const bool may_be_done = known.verb == OperatorVerb::kTransfer || known.verb == OperatorVerb::kUpgrade;
    if (may_be_done && known.has_effect(before, member)) {
        return true;
    }
    // Such a leader would answer that it is done, because it knows no higher level.
    if (known.verb == OperatorVerb::kUpgrade && sequencer::is_leader_outdated(*before)) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "the level stays as it is, since member {} runs an older version: run this version on every member",
                before->get<"leaderId">()));
    }
    const Instant end = line.now() + options.login.timeout();
    FULMAR_TRY_VOID(line.command({known.verb, member, options.address, options.ingress}));
    if (options.awaits_snapshot) {
        FULMAR_TRY_VOID(await_snapshot(line, before, end));
        return true;
    }
    // A member may never hear that it was removed.
    const bool is_own_removal = known.verb == OperatorVerb::kRemove && member == before->get<"memberId">();
    std::optional<std::int64_t> logged_until;
    while (known.has_effect != nullptr) {
        const auto status = line.status();
        if (status && known.has_effect(*status, member)) {
            // A membership shows before it is committed.
            logged_until = logged_until.value_or((*status)->get<"endPosition">());
            if ((!changes_members(known.verb) && known.verb != OperatorVerb::kFound) ||
                (*status)->get<"commitPosition">() >= *logged_until) {
                return true;
            }
        }
        if (!status || is_own_removal || line.now() > end || !wait_seconds(kEffectPause_s)) {
            break;
        }
    }
    return false;
}

/// Members recommend `fulmar cluster replace` without an id, which is enough while one disk is lost.
Result<std::int32_t> member_meant(
    const MemberLine& line, const ClusterOptions& options, const Verb& known, const MemberStatus& status) {
    if (!known.names_member || options.member >= 0) {
        return known.names_member ? options.member : status->get<"memberId">();
    }
    const auto lost = members_that_are(status, cluster::Standing::kOtherDisk);
    if (lost.size() != 1) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{} known to have lost their disks: add the id of the one to take in, as {} shows it",
                lost.empty() ? "no members are" : "several members are",
                line.reach().advised("cluster status")));
    }
    return lost.front();
}

/// Returns what an operator should know after a change of members, as the rest of a line.
std::string warnings_after(MemberLine& line, OperatorVerb verb, bool is_finished) {
    std::string text;
    if (is_finished && changes_members(verb)) {
        const auto status = line.status();
        const auto even = status ? cluster::even_voters(health_in(*status).voters) : std::nullopt;
        text = even ? "; " + words_for(*even).text : "";
    }
    return text;
}

/// A removed member's certificate keeps its role. Returns the rest of a line, which is empty for plain
/// members.
std::string denial_of(const MemberStatus& status, std::int32_t member) {
    const std::string names = "\n" + std::string(status->data<"linkNames">());
    const std::string start = fmt::format("\n{} ", member);
    const std::size_t at = names.find(start);
    if (at == std::string::npos) {
        return names.size() == 1
                   ? ""
                   : "; to lock it out, find its name with `fulmar secure status`, and add `deny NAME` to each host's file `roles`";
    }
    const std::string rest = names.substr(at + start.size());
    return fmt::format(
        "; to lock it out, add `deny {0}` to each host's file `roles`, as `fulmar secure deny DIR {0}` does",
        base::printable(rest.substr(0, rest.find('\n'))));
}

/// A member may never hear that it was removed, so another one is to watch that.
Status turn_away_from(MemberLine& line, std::int32_t member) {
    FULMAR_TRY(status, line.status());
    if (status->get<"memberId">() != member) {
        return Done{};
    }
    for (const auto other : status->group<"members">()) {
        if (other.get<"id">() != member && other.get<"isConnected">() != 0 &&
            line.turn_to(other.get<"id">())) {
            break;
        }
    }
    return Done{};
}

/// Opens a line to the member that is to get the command.
Result<std::unique_ptr<MemberLine>> open_for(const ClusterOptions& options, OperatorVerb verb) {
    FULMAR_TRY(own, OperatorLine::open_instead_of_login(options.common, "cluster", options.login));
    std::unique_ptr<MemberLine> line = std::move(own);
    const bool is_shutdown = verb == OperatorVerb::kShutdown;
    if (line == nullptr) {
        if (is_shutdown && options.member < 0) {
            return fail(ErrorCode::kGeneric, "no member is named: add the id of the one to shut down");
        }
        FULMAR_TRY(remote, open_remote_line(options.common, "cluster", options.login));
        line = std::move(remote);
        if (verb == OperatorVerb::kRemove) {
            FULMAR_TRY_VOID(turn_away_from(*line, options.member));
        }
    }
    if (is_shutdown && options.member >= 0) {
        FULMAR_TRY_VOID(line->turn_to(options.member));
    }
    return line;
}

Status run_verb(const ClusterOptions& options, const Verb& known) {
    FULMAR_TRY(line, open_for(options, known.verb));
    FULMAR_TRY(before, line->status());
    FULMAR_TRY(member, member_meant(*line, options, known, before));
    FULMAR_TRY(is_finished, carry_out(*line, known, before, member, options));
    const std::string text = fmt::format(fmt::runtime(is_finished ? known.done : known.begun), member,
                                 line->reach().advised("cluster status")) +
                             warnings_after(*line, known.verb, is_finished) +
                             (known.verb == OperatorVerb::kRemove ? denial_of(before, member) : "");
    // The other commands take effect later. An offer of the leadership expires, and a restart ends a
    // founding.
    if ((known.verb == OperatorVerb::kTransfer || known.verb == OperatorVerb::kFound) && !is_finished) {
        if (options.common.json) {
            print_json({{"pass", false}, {"finished", false}, {"outcome", text}});
        }
        return fail(ErrorCode::kGeneric, text);
    }
    print_outcome(options.common, text, is_finished);
    return Done{};
}

Run add_verb(CLI::App& cluster, const Verb& known) {
    auto options = std::make_shared<ClusterOptions>();
    if (known.verb == OperatorVerb::kFound) {
        options->login.timeout_s = kFoundingWait_s;
    }
    auto* verb = cluster.add_subcommand(known.name, known.about);
    add_common(*verb, options->common);
    add_member_login(*verb, options->login, "one of the members' `admins`");
    verb->get_option("--members")->required(false);
    verb->get_option("--timeout")->description("seconds to wait for a leader and its answer");
    if (known.names_member) {
        const bool is_optional = known.verb == OperatorVerb::kReplace;
        verb->add_option("MEMBER", options->member,
                is_optional ? "the member's id; by default, the one that has lost its disk"
                            : "the member's id")
            ->required(!is_optional)
            ->check(drivers::non_negative());
    }
    if (known.verb == OperatorVerb::kAdd) {
        const auto check = [](const std::string& address) -> std::string {
            return cluster::is_member_address(address)
                       ? ""
                       : "give the host:port at which others reach the member, with a port from 1 to 65531";
        };
        verb->add_option("ADDRESS", options->address, "the member's host:port, as in its own [members]")
            ->required()
            ->check(check);
        verb->add_option("--ingress", options->ingress,
                "where clients reach it, if its [ingress] names another host:port")
            ->check(check);
    }
    if (known.verb == OperatorVerb::kSnapshot) {
        verb->add_flag("--wait", options->awaits_snapshot,
            fmt::format(
                "wait until the member has stored it, for {} s unless --timeout is given", kSnapshotWait_s));
    }
    std::string footer =
        "An admin may give the command from any machine if the members have `remote-commands = true`.";
    if (known.verb == OperatorVerb::kShutdown) {
        verb->add_option("MEMBER", options->member, "the member's id; by default, that of --dir")
            ->check(drivers::non_negative());
    } else if (known.verb == OperatorVerb::kFound) {
        footer +=
            "\nOtherwise --dir is the `driver-dir` of any member. All members must run, with empty directories.\n"
            "Never put this command into a start script, since a disk that is not mounted looks empty too.";
    } else {
        footer +=
            "\nOtherwise --dir is the `driver-dir` of any member. A follower passes the command on to its leader.";
    }
    verb->footer(footer);
    return [options, verb, &known] {
        if (options->awaits_snapshot && verb->count("--timeout") == 0) {
            options->login.timeout_s = kSnapshotWait_s;
        }
        const Status done = run_verb(*options, known);
        return done ? kExitPass : report(std::string("cluster ") + known.name, done.error());
    };
}

}  // namespace

Run add_cluster(CLI::App& app) {
    auto* cluster = app.add_subcommand("cluster", "show a cluster's status and give it operators' commands");
    cluster->require_subcommand(1);
    std::vector<std::pair<std::string, Run>> runs;
    for (const char* name : {"status", "members"}) {
        runs.emplace_back(name, add_cluster_status(*cluster, name));
    }
    for (const Verb& known : kVerbs) {
        runs.emplace_back(known.name, add_verb(*cluster, known));
    }
    runs.emplace_back("move", add_cluster_move(*cluster));
    runs.emplace_back("takeover", add_cluster_takeover(*cluster));
    runs.emplace_back("import", add_cluster_import(*cluster));
    runs.insert(
        runs.end(), {{"log", add_cluster_log(*cluster)}, {"verify", add_cluster_verify(*cluster)},
                        {"recover", add_cluster_recover(*cluster)}, {"put", add_cluster_put(*cluster)},
                        {"get", add_cluster_get(*cluster)}, {"delete", add_cluster_delete(*cluster)}});
    return [cluster, runs = std::move(runs)] {
        const auto chosen =
            std::ranges::find_if(runs, [&](const auto& run) { return cluster->got_subcommand(run.first); });
        return chosen->second();
    };
}

}  // namespace fulmar::cli
