// fulmar cluster: how a member is, and what operators want of it, over the directory of its media driver.
#include <array>
#include <fmt/core.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/operator_line.h"
#include "cluster/operator_schema.h"
#include "fulmar/sbe/decoder.h"
#include "raft/types.h"

namespace fulmar::cli {

namespace {

using cluster::OperatorVerb;

constexpr std::array<std::string_view, 4> kRoles{"learner", "follower", "candidate", "leader"};

template <std::size_t kSize>
std::string_view word(const std::array<std::string_view, kSize>& words, std::size_t index) {
    return index < kSize ? words[index] : "?";
}

struct ClusterOptions {
    Common common;
    double timeout_s = 5;
    std::int32_t member = -1;
};

nlohmann::ordered_json member_json(const sbe::Decoder<cluster::StatusAnswer>& status) {
    nlohmann::ordered_json members = nlohmann::ordered_json::array();
    for (const auto member : status.group<"members">()) {
        members.push_back({{"id", member.get<"id">()}, {"voter", member.get<"isVoter">() != 0},
            {"connected", member.get<"isConnected">() != 0}, {"acknowledged", member.get<"acknowledged">()},
            {"disk", fmt::format("{:016x}{:016x}", member.get<"diskHigh">(), member.get<"diskLow">())},
            {"ingress", std::string(member.data<"ingress">())},
            {"protocol", member.get<"protocol">().value_or(0)}});
    }
    nlohmann::ordered_json differences = nlohmann::ordered_json::array();
    for (const auto difference : status.group<"differences">()) {
        differences.push_back(std::string(difference.data<"text">()));
    }
    return {{"member", status.get<"memberId">()},
        {"role", word(kRoles, static_cast<std::size_t>(status.get<"role">()))},
        {"leader", status.get<"leaderId">()}, {"term", status.get<"term">()},
        {"serving", status.get<"isServing">() != 0}, {"suspended", status.get<"isSuspended">() != 0},
        {"durability", word(raft::kDurabilityNames, status.get<"durability">())},
        {"log_begin", status.get<"beginPosition">()}, {"log_end", status.get<"endPosition">()},
        {"durable", status.get<"durablePosition">()}, {"commit", status.get<"commitPosition">()},
        {"position", status.get<"appliedPosition">()}, {"snapshot", status.get<"snapshotPosition">()},
        {"state_hash", fmt::format("{:016x}", status.get<"stateHash">())},
        {"sessions", status.get<"sessions">()}, {"members", std::move(members)},
        {"differences", std::move(differences)}};
}

void print(const sbe::Decoder<cluster::StatusAnswer>& status) {
    const std::int32_t leader = status.get<"leaderId">();
    fmt::print("member {}: {} in term {}, {}\n", status.get<"memberId">(),
        word(kRoles, static_cast<std::size_t>(status.get<"role">())), status.get<"term">(),
        leader < 0 ? std::string("no leader known") : fmt::format("leader is member {}", leader));
    fmt::print("durability {}, {} sessions{}\n", word(raft::kDurabilityNames, status.get<"durability">()),
        status.get<"sessions">(), status.get<"isSuspended">() != 0 ? ", suspended" : "");
    fmt::print("log {} to {}, durable {}, commit {}, applied {}, state {:016x}\n",
        status.get<"beginPosition">(), status.get<"endPosition">(), status.get<"durablePosition">(),
        status.get<"commitPosition">(), status.get<"appliedPosition">(), status.get<"stateHash">());
    if (const std::int64_t snapshot = status.get<"snapshotPosition">(); snapshot >= 0) {
        fmt::print("newest snapshot {}\n", snapshot);
    }
    bool names_disks = true;
    for (const auto member : status.group<"members">()) {
        names_disks = names_disks && (member.get<"isVoter">() == 0 || member.get<"diskHigh">() != 0 ||
                                         member.get<"diskLow">() != 0);
        const std::int64_t acknowledged = member.get<"acknowledged">();
        fmt::print("  member {:<3} {:<7} {:<12} {:<24} {}\n", member.get<"id">(),
            member.get<"isVoter">() != 0 ? "voter" : "learner",
            member.get<"isConnected">() != 0 ? "connected" : "not heard", member.data<"ingress">(),
            acknowledged < 0 ? std::string() : fmt::format("has {}", acknowledged));
    }
    for (const auto difference : status.group<"differences">()) {
        fmt::print("differs: {}\n", difference.data<"text">());
    }
    if (leader < 0 && !names_disks) {
        fmt::print("first start: a leader is elected when all voters are there; later a quorum is enough\n");
    }
}

Status run_status(const ClusterOptions& options) {
    FULMAR_TRY(line, OperatorLine::open(options.common, "cluster", options.timeout_s));
    FULMAR_TRY(answer, line.ask(OperatorVerb::kStatus, options.member));
    const auto status = sbe::Decoder<cluster::StatusAnswer>::decode(answer);
    if (!status) {
        return fail(ErrorCode::kGeneric, "the member is of another version: its answer cannot be read");
    }
    if (options.common.json) {
        print_json(member_json(*status));
    } else {
        print(*status);
    }
    return Done{};
}

Status run_verb(const ClusterOptions& options, OperatorVerb verb) {
    FULMAR_TRY(line, OperatorLine::open(options.common, "cluster", options.timeout_s));
    if (verb != OperatorVerb::kShutdown) {
        FULMAR_TRY_VOID(line.await_term_begun());
    }
    FULMAR_TRY(bytes, line.ask(verb, options.member));
    const auto answer = sbe::Decoder<cluster::OperatorAnswer>::decode(bytes);
    if (!answer) {
        return fail(ErrorCode::kGeneric, "the member is of another version: its answer cannot be read");
    }
    const std::string refusal(answer->data<"refusal">());
    if (!refusal.empty()) {
        return fail(ErrorCode::kGeneric, refusal);
    }
    if (options.common.json) {
        print_json({{"pass", true}});
    }
    return Done{};
}

struct Verb {
    const char* name;
    const char* about;
    OperatorVerb verb;
    bool names_member;
};
constexpr std::array kVerbs{
    Verb{"transfer", "hand the leadership over to a member", OperatorVerb::kTransfer, true},
    Verb{"snapshot", "have all members keep their state, so that the log before can go",
        OperatorVerb::kSnapshot, false},
    Verb{"suspend", "take no commands until resumed", OperatorVerb::kSuspend, false},
    Verb{"resume", "take commands again", OperatorVerb::kResume, false},
    Verb{"shutdown", "end this member in order", OperatorVerb::kShutdown, false},
    Verb{"replace", "take a member in again that comes back with another disk", OperatorVerb::kReplace, true},
    Verb{"remove", "count a member no more", OperatorVerb::kRemove, true},
};

std::shared_ptr<ClusterOptions> add_options(CLI::App& verb) {
    auto options = std::make_shared<ClusterOptions>();
    add_common(verb, options->common);
    verb.add_option("--timeout", options->timeout_s, "seconds to wait for the member's answer")
        ->capture_default_str()
        ->check(CLI::PositiveNumber);
    return options;
}

}  // namespace

Run add_cluster(CLI::App& app) {
    auto* cluster = app.add_subcommand("cluster",
        "a running cluster member: how it is, and operators' commands; --dir is its driver's directory");
    cluster->require_subcommand(1);
    std::vector<std::pair<std::string, std::function<Status()>>> runs;
    for (const char* name : {"status", "members"}) {
        auto* verb = cluster->add_subcommand(
            name, "the member's role, log and state, and what it knows of the others");
        runs.emplace_back(name, [options = add_options(*verb)] { return run_status(*options); });
    }
    for (const Verb& known : kVerbs) {
        auto* verb = cluster->add_subcommand(known.name, known.about);
        auto options = add_options(*verb);
        if (known.names_member) {
            verb->add_option("MEMBER", options->member, "its id")->required()->check(CLI::NonNegativeNumber);
        }
        runs.emplace_back(known.name, [options, verb = known.verb] { return run_verb(*options, verb); });
    }
    const std::vector<std::pair<std::string, Run>> others{{"log", add_cluster_log(*cluster)},
        {"verify", add_cluster_verify(*cluster)}, {"recover", add_cluster_recover(*cluster)},
        {"put", add_cluster_put(*cluster)}, {"get", add_cluster_get(*cluster)},
        {"delete", add_cluster_delete(*cluster)}};
    return [cluster, runs = std::move(runs), others] {
        for (const auto& [name, run] : others) {
            if (cluster->got_subcommand(name)) {
                return run();
            }
        }
        for (const auto& [name, run] : runs) {
            if (cluster->got_subcommand(name)) {
                const Status done = run();
                return done ? kExitPass : report("cluster " + name, done.error());
            }
        }
        return kExitUsage;
    };
}

}  // namespace fulmar::cli
