// fulmar cluster takeover: lets a standby zone go on without the zone that has the votes
// (lib/decisions/0155).
//
// operator_client/zone_takeover.h chooses each step. This file carries the steps out, and talks to the
// operator.
#include <array>
#include <csignal>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iostream>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <unistd.h>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/move_view.h"
#include "apps/fulmar/cluster/zone_hosts.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/site/hosts.h"
#include "apps/fulmar/site/machine/serving.h"
#include "apps/fulmar/status/service_watch.h"
#include "base/utc_text.h"
#include "cluster_client/endpoints.h"
#include "config/text.h"
#include "drivers/flags/number_flags.h"
#include "drivers/memory_map/system_clock.h"

namespace fulmar::cli {
namespace {

using operator_client::TakeoverChoice;
using operator_client::TakeoverPlan;
using operator_client::TakeoverView;

struct TakeoverOptions {
    StatusOptions line{.common = {}, .login = {.timeout_s = 600}};
    std::string zone;
    std::vector<std::string> machines;
    std::vector<int> given_up;
    bool is_dry_run = false;
    bool aborts = false;
    bool is_agreed = false;
};

/// The end of the input and a signal mean no.
bool operator_agrees() {
    fmt::print(stderr, "Take over, and lose those messages? Type yes or no: ");
    for (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 100) <= 0;) {
        if (stop_requested()) {
            return false;
        }
    }
    std::array<char, 80> line{};
    std::cin.getline(line.data(), line.size());
    const std::string word = config::to_lower(config::trimmed(line.data()));
    return word == "yes" || word == "y";
}

/// A shell and its terminal may each send the signal. With nohup it stays ignored.
void take_hang_up_for_stop() {
    struct sigaction stop {};
    (void)::sigaction(SIGTERM, nullptr, &stop);
    stop.sa_flags = 0;
    if (std::signal(SIGHUP, SIG_IGN) != SIG_IGN) {
        (void)::sigaction(SIGHUP, &stop, nullptr);
    }
}

class Takeover {
  public:
    Takeover(const TakeoverOptions& options, const CLI::App& verb, const std::string& cluster)
        : options_(options), verb_(verb), hosts_(cluster, options.zone) {}

    /// Returns the exit status.
    int run() {
        const Result<std::string> outcome = carry_out();
        const std::string text = outcome ? *outcome : outcome.error().message + way_on_;
        if (options_.line.common.json) {
            result_.update({{"pass", outcome.has_value()}, {"outcome", text}, {"zone", options_.zone}});
            print_json(result_);
        } else if (outcome) {
            print_outcome(options_.line.common, text);
        }
        return outcome ? kExitPass : report("cluster takeover", {ErrorCode::kGeneric, text});
    }

  private:
    using Step = site::TakeoverStep;
    static constexpr const char* kFinishOrAbort =
        "; run the command again to finish the takeover, or add --abort to undo it";
    static constexpr const char* kFinish = "; run the command again to finish the takeover";

    Result<std::string> carry_out();
    Status look();
    Status take(const TakeoverChoice& choice);
    void show(const TakeoverPlan& plan);
    Result<std::string> undo(const TakeoverChoice& choice);
    Result<std::string> finish(const TakeoverChoice& choice);
    Status await_service(const std::string& members, std::size_t voters);
    void say(const std::string& text) const;

    const TakeoverOptions& options_;
    const CLI::App& verb_;
    ZoneHosts hosts_;
    std::vector<cluster_client::MemberEndpoint> listed_;
    TakeoverView view_;
    const char* way_on_ = "";  // after a failure
    nlohmann::ordered_json result_ = nlohmann::ordered_json::object();
};

void Takeover::say(const std::string& text) const {
    // The members must start again even if the terminal has gone.
    options_.line.common.json ? print_json({{"step", text}}) : void(std::puts(base::printable(text).c_str()));
    (void)std::fflush(stdout);
}

Status Takeover::look() {
    FULMAR_TRY(listed, cluster_client::parse_endpoints(options_.line.login.addresses.members));
    listed_ = std::move(listed);
    for (const std::string& machine : options_.machines) {
        FULMAR_TRY_VOID(site::check_machine(machine));
        hosts_.add(machine, std::nullopt);
    }
    for (const auto& [id, endpoint] : listed_) {
        hosts_.add(site::host_in(endpoint), id);
        view_.listed.push_back(id);
    }
    view_.given_up = options_.given_up;
    view_.wish = options_.aborts       ? TakeoverView::Wish::kAbort
                 : options_.is_dry_run ? TakeoverView::Wish::kDryRun
                                       : TakeoverView::Wish::kTakeOver;
    say("looking at the hosts");
    FULMAR_TRY_VOID(hosts_.find(options_.given_up));
    hosts_.describe(view_);
    for (const ZoneHosts::Host& host : hosts_.all()) {
        if (!host.seen && (!host.listed || view_.is_missed(*host.listed))) {
            say(fmt::format("  {} is left as it is: {}", host.machine, host.seen.error().message));
        } else if (!host.seen) {
            say(fmt::format("  member {} may still run on {}: {}", *host.listed, host.machine,
                host.seen.error().message));
        }
    }
    return Done{};
}

Status Takeover::take(const TakeoverChoice& choice) {
    if (choice.stage != TakeoverView::Stage::kSettled) {
        way_on_ = kFinishOrAbort;
        say(choice.step.kind == Step::Kind::kStop ? "stopping the zone's members"
            : choice.step.kind == Step::Kind::kMark
                ? "marking the members"
                : fmt::format("recovering the log of member {}", choice.members.front()));
    }
    FULMAR_TRY_VOID(hosts_.take(choice.step, choice.members));
    hosts_.describe(view_);
    view_.stage = choice.stage;
    return Done{};
}

void Takeover::show(const TakeoverPlan& plan) {
    const site::HostLog& log = plan.log;
    say(fmt::format("member {} on {} has the best log{}", plan.survivor,
        view_.find_near(plan.survivor)->machine,
        log.is_older ? "; it was catching up, and lacks the snapshots for its newer part" : ""));
    say(fmt::format("  all messages after index {} of {} are lost, even if they were answered", log.index,
        base::utc_text(log.time_ns)));
    if (!plan.kept.empty()) {
        say(fmt::format(
            "  these members keep their logs, and become voters: {}", fmt::join(plan.kept, ", ")));
    }
    say(fmt::format("  these members are given up: {}", fmt::join(plan.lost, ", ")));
    for (const int id : plan.lost) {
        for (const ZoneHosts::Host& host : hosts_.all()) {
            if (host.seen && host.seen->id == id && host.seen->runs && view_.find_near(id) == nullptr) {
                say(fmt::format("  member {} still runs on {}: stop it{}", id, host.machine,
                    view_.is_far(id) ? ", or use `fulmar cluster move` if its zone works" : ""));
            }
        }
        if (view_.is_missed(id)) {
            say(fmt::format(
                "  member {} may be of this zone, and cannot be reached: to keep it, bring its host back or name it by --ssh",
                id));
        }
    }
    for (const std::string& name : log.lost_applications) {
        say(fmt::format(
            "  the application {} cannot start, because that member has no snapshot of it", name));
    }
    result_.update({{"member", plan.survivor}, {"kept", plan.kept}, {"given_up", plan.lost},
        {"last_index", log.index}, {"last_time", base::utc_text(log.time_ns)}, {"lost_behind", log.end},
        {"lost_applications", log.lost_applications}});
}

Result<std::string> Takeover::undo(const TakeoverChoice& choice) {
    way_on_ = "; run the command with --abort again";
    say("starting the members as they were");
    FULMAR_TRY_VOID(hosts_.take(choice.step, choice.members));
    way_on_ = "";
    std::string undone = fmt::format("zone '{}' has not taken over, and is a standby again", options_.zone);
    if (!options_.aborts) {
        return fail(ErrorCode::kGeneric, undone + ", because the answer was not yes; a script gives --yes");
    }
    return undone;
}

Status Takeover::await_service(const std::string& members, std::size_t voters) {
    StatusOptions line = options_.line;
    line.login.addresses.members = members;
    line.login.timeout_s = std::min(line.login.timeout_s, StatusOptions().login.timeout_s);
    std::optional<ServiceWatch> watch(std::in_place, line, verb_);
    drivers::SystemClock clock;
    const Instant end = clock.now() + options_.line.login.timeout();
    // A kept member that cannot follow is left to the status.
    Instant voters_awaited_until = Instant::never();
    for (std::string told;;) {
        FULMAR_TRY(view, watch->look());
        // The old zone may still serve while this one starts.
        const bool is_far = view.member && view_.is_far((*view.member)->get<"memberId">());
        std::string lack = is_far ? "a member of another zone answers: see `fulmar status`"
                           : view.verdict.is_stopped()
                               ? words_for(view.verdict.cause->trouble, view.reader).text
                           : !view.member || (*view.member)->get<"isServing">() == 0 ? "no leader serves yet"
                           : view.order ? lack_of_writer(*view.order, *view.member, view.reader)
                                        : "";
        if (lack.empty()) {
            voters_awaited_until = earlier(voters_awaited_until, earlier(end, clock.now() + seconds(10)));
            if (std::cmp_greater_equal(health_in(*view.member).voters, voters)) {
                return Done{};
            }
            lack = "a kept member has no vote yet: `fulmar status` says why";
            if (clock.now() >= voters_awaited_until) {
                say(lack);
                return Done{};
            }
        }
        if (clock.now() >= end || !wait_seconds(0.1)) {
            return fail(ErrorCode::kGeneric, "the zone has the votes, but " + lack);
        }
        if (is_far) {
            watch.emplace(line, verb_);
        }
        // The remedies are for troubles that last.
        if (clock.now() + options_.line.login.timeout() >= end + seconds(10) &&
            std::exchange(told, lack) != lack) {
            say("waiting, because " + lack);
        }
    }
}

Result<std::string> Takeover::finish(const TakeoverChoice& choice) {
    const site::HostLog& log = choice.plan.log;
    const bool has_begun = choice.step.kind == Step::Kind::kJoin;
    std::vector<cluster_client::MemberEndpoint> addresses;
    for (const int id : choice.members) {
        const auto known = std::ranges::find(listed_, id, &cluster_client::MemberEndpoint::member_id);
        addresses.push_back({id, known != listed_.end() ? known->endpoint : view_.find_near(id)->address});
    }
    way_on_ = kFinish;
    if (has_begun) {
        say("starting the members");
        FULMAR_TRY_VOID(hosts_.take(choice.step, choice.members));
    }
    say("waiting for the applications");
    FULMAR_TRY_VOID(await_service(cluster_client::endpoints_text(addresses), addresses.size()));
    if (log.branch == 0) {
        return fmt::format("zone '{}' serves, and has needed no takeover", options_.zone);
    }
    result_["lost_behind"] = log.branch;
    return fmt::format(
        "zone '{}' {} after position {}: restart the gateways, and deploy to begin a new backup",
        options_.zone, has_begun ? "has taken over" : "serves already, and the last takeover was",
        log.branch);
}

Result<std::string> Takeover::carry_out() {
    using enum TakeoverChoice::Kind;
    FULMAR_TRY_VOID(look());
    for (;;) {
        const TakeoverChoice choice = next_takeover_step(view_);
        if (options_.is_dry_run && choice.kind != kRefuse) {
            choice.kind == kAsk ? show(choice.plan) : say("the zone has the votes already");
            return std::string("nothing was changed");
        }
        switch (choice.kind) {
            case kRefuse: return fail(ErrorCode::kGeneric, choice.refusal);
            case kUndo: return undo(choice);
            case kServe: return finish(choice);
            case kTake: FULMAR_TRY_VOID(take(choice)); break;
            case kAsk:
                show(choice.plan);
                if (options_.is_agreed || operator_agrees()) {
                    view_.agreed = choice.plan;
                } else {
                    view_.wish = TakeoverView::Wish::kAbort;
                }
                break;
        }
    }
}

}  // namespace

Run add_cluster_takeover(CLI::App& cluster) {
    auto options = std::make_shared<TakeoverOptions>();
    auto* verb =
        cluster.add_subcommand("takeover", "let a standby zone go on after the serving zone is lost");
    add_common(*verb, options->line.common);
    add_member_login(*verb, options->line.login, "one of the members' `admins`");
    verb->get_option("--timeout")->description("seconds to wait for the applications");
    verb->add_option("--to", options->zone, "the zone that takes over")->type_name("ZONE")->required();
    verb->add_option("--ssh", options->machines,
            "hosts of that zone that the cluster file lacks, or that ssh reaches at another address")
        ->type_name("[USER@]HOST")
        ->delimiter(',');
    verb->add_option("--give-up", options->given_up,
            "go on without these members of that zone, whose hosts are switched off")
        ->delimiter(',')
        ->check(drivers::non_negative());
    auto* dry_run =
        verb->add_flag("--dry-run", options->is_dry_run, "say what would be lost, and stop and mark nothing");
    verb->add_flag("--abort", options->aborts, "undo a takeover that has not recovered a log yet")
        ->excludes(dry_run);
    verb->add_flag("--yes", options->is_agreed, "do not ask");
    verb->footer(
        "It stops the zone's members, chooses the best log, says what is lost, and asks. It ends when the applications\n"
        "are live. Run it again to finish a takeover that was interrupted. It reaches the hosts as `deploy` does: by ssh as\n"
        "root, or as a user whom sudo asks for no password. The variable SSH names another command.");
    return [options, verb] {
        const drivers::ClusterFile* file = cluster_in_use();
        if (file == nullptr || file->name.empty()) {
            (void)report("cluster takeover",
                {ErrorCode::kGeneric, "it needs the cluster's name: give an operator's folder by --cluster"});
            return kExitUsage;
        }
        watch_signals();
        site::outlast_signal(SIGPIPE);
        take_hang_up_for_stop();
        return Takeover(*options, *verb, file->name).run();
    };
}

}  // namespace fulmar::cli
