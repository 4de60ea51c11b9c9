// fulmar cluster takeover: lets a standby zone go on without the zone that has the votes
// (lib/decisions/0155).
//
// It keeps no record of its own. The hosts' marks and logs say how far an earlier run has come.
#include <csignal>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iostream>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <tuple>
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
#include "cluster/used_log.h"
#include "cluster_client/endpoints.h"
#include "config/text.h"
#include "drivers/flags/number_flags.h"
#include "drivers/memory_map/system_clock.h"

namespace fulmar::cli {
namespace {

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
    std::string line;
    std::getline(std::cin, line);
    const std::string word = config::to_lower(config::trimmed(line));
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

bool has_member(const site::HostLog& log, int id) {
    return std::ranges::count(log.voters, id) + std::ranges::count(log.learners, id) > 0;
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
    using Host = ZoneHosts::Host;
    using Step = site::TakeoverStep;
    static constexpr const char* kFinishOrAbort =
        "; run the command again to finish the takeover, or add --abort to undo it";
    static constexpr const char* kFinish = "; run the command again to finish the takeover";

    Result<std::string> carry_out();
    Result<std::string> abort();
    Status recover();
    Result<std::string> finish();
    Status await_service(const std::string& members, std::size_t voters);

    [[nodiscard]] Result<Host*> best() const;
    [[nodiscard]] std::optional<cluster::TakeoverMark> mark() const;
    /// The hosts that answer have most votes, as they do after a recovery.
    [[nodiscard]] bool has_votes(const site::HostLog& log) const;
    [[nodiscard]] Status check_chosen_member();
    [[nodiscard]] Status check_given_up(const site::HostLog& log) const;
    [[nodiscard]] Status check_not_replaced(const Host& survivor) const;
    [[nodiscard]] Status check_silent_voters(const Host& survivor) const;
    [[nodiscard]] bool is_missed(int member) const {
        return !hosts_.is_far(member) && hosts_.near(member) == nullptr &&
               std::ranges::count(options_.given_up, member) == 0;
    }
    [[nodiscard]] Step plan(const Host& survivor);
    void say(const std::string& text) const;
    Status take(const std::string& text, const Step& step, const std::vector<Host*>& hosts) {
        say(text);
        return hosts_.take(step, hosts);
    }

    const TakeoverOptions& options_;
    const CLI::App& verb_;
    ZoneHosts hosts_;
    std::vector<cluster_client::MemberEndpoint> listed_;
    bool has_stopped_ = false;
    const char* way_on_ = "";  // after a failure
    nlohmann::ordered_json result_ = nlohmann::ordered_json::object();
};

void Takeover::say(const std::string& text) const {
    // The members must start again even if the terminal has gone.
    options_.line.common.json ? print_json({{"step", text}}) : void(std::puts(base::printable(text).c_str()));
    (void)std::fflush(stdout);
}

std::optional<cluster::TakeoverMark> Takeover::mark() const {
    return std::ranges::max(hosts_.near(), {}, [](const Host* host) { return host->seen->mark; })->seen->mark;
}

Result<ZoneHosts::Host*> Takeover::best() const {
    const auto rank = [marked = mark()](const Host* host) {
        const site::HostLog log = host->seen->log.value_or(site::HostLog{});
        const bool is_recovered = marked && cluster::is_term_after_cut(marked->term, log.term);
        return std::tuple(host->seen->log.has_value(), is_recovered, log.can_start, log.term, log.end);
    };
    Host* const host = std::ranges::max(hosts_.near(), {}, rank);
    if (!host->seen->log) {
        return fail(ErrorCode::kGeneric,
            fmt::format("no member of the zone has a usable log ({}: {}): restore the backup instead",
                host->machine, host->seen->why_no_log));
    }
    return host;
}

bool Takeover::has_votes(const site::HostLog& log) const {
    return 2 * std::ranges::count_if(log.voters, [this](int id) { return hosts_.near(id) != nullptr; }) >
           std::ssize(log.voters);
}

/// Two recoveries of one history would be two clusters.
Status Takeover::check_chosen_member() {
    const auto marked = mark();
    Host* const survivor = marked ? hosts_.near(marked->survivor) : nullptr;
    if (survivor != nullptr && !survivor->seen->log && !options_.is_dry_run) {
        FULMAR_TRY_VOID(hosts_.take({Step::Kind::kStop}, {survivor}));  // That finishes a move of its files.
    }
    if (!marked || (survivor != nullptr && survivor->seen->log) ||
        std::ranges::count(options_.given_up, marked->survivor) > 0) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "an earlier run may have recovered member {0}, whose log cannot be read now: bring its host back or "
            "name it by --ssh, or keep it switched off and add --give-up {0}",
            marked->survivor));
}

Status Takeover::check_given_up(const site::HostLog& log) const {
    for (const int id : options_.given_up) {
        if (!has_member(log, id) &&
            std::ranges::count(listed_, id, &cluster_client::MemberEndpoint::member_id) == 0) {
            return fail(ErrorCode::kGeneric,
                fmt::format("--give-up names {}, which is no member: the cluster file lists the ids", id));
        }
    }
    return Done{};
}

/// An old zone has votes in its own log. A learner's log may only be catching up with an earlier takeover.
Status Takeover::check_not_replaced(const Host& survivor) const {
    if (std::ranges::none_of(
            survivor.seen->log->voters, [this](int id) { return hosts_.near(id) != nullptr; })) {
        return Done{};
    }
    for (const Host& host : hosts_.all()) {
        if (host.seen && host.seen->log && hosts_.is_far(host.seen->id) && host.seen->log->branch > 0 &&
            cluster::is_term_after_cut(survivor.seen->log->term, host.seen->log->term)) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "zone '{}' has taken over from this one, as the log on {} shows: bring this zone back as its standby, and use `fulmar cluster move`",
                    host.seen->zone, host.machine));
        }
    }
    return Done{};
}

/// The zone may serve already, although ssh reaches only some of its hosts.
Status Takeover::check_silent_voters(const Host& survivor) const {
    std::vector<int> silent = survivor.seen->log->voters;
    const bool votes = std::ranges::count(silent, survivor.seen->id) > 0;
    std::erase_if(silent, [this](int id) { return !is_missed(id); });
    if (!votes || silent.empty()) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "the zone may serve already, because its voters {0} cannot be reached: name their hosts by --ssh, or switch them off and add --give-up {0}",
            fmt::join(silent, ",")));
}

site::TakeoverStep Takeover::plan(const Host& survivor) {
    const site::HostLog& log = *survivor.seen->log;
    Step step{.kind = Step::Kind::kRecover, .mark = {log.term, survivor.seen->id}};
    for (const auto* ids : {&log.voters, &log.learners}) {
        for (const int id : *ids) {
            if (id != survivor.seen->id) {
                (std::ranges::count(log.keepable, id) > 0 && hosts_.near(id) != nullptr ? step.kept
                                                                                        : step.lost)
                    .push_back(id);
            }
        }
    }
    std::ranges::sort(step.kept);
    std::ranges::sort(step.lost);
    say(fmt::format("member {} on {} has the best log{}", survivor.seen->id, survivor.machine,
        log.is_older ? "; it was catching up, and lacks the snapshots for its newer part" : ""));
    say(fmt::format("  all messages after index {} of {} are lost, even if they were answered", log.index,
        base::utc_text(log.time_ns)));
    if (!step.kept.empty()) {
        say(fmt::format(
            "  these members keep their logs, and become voters: {}", fmt::join(step.kept, ", ")));
    }
    say(fmt::format("  these members are given up: {}", fmt::join(step.lost, ", ")));
    for (const int id : step.lost) {
        for (const Host& host : hosts_.all()) {
            if (host.seen && host.seen->id == id && host.seen->runs && hosts_.near(id) == nullptr) {
                say(fmt::format("  member {} still runs on {}: stop it{}", id, host.machine,
                    hosts_.is_far(id) ? ", or use `fulmar cluster move` if its zone works" : ""));
            }
        }
        if (is_missed(id)) {
            say(fmt::format(
                "  member {} may be of this zone, and cannot be reached: to keep it, bring its host back or name it by --ssh",
                id));
        }
    }
    for (const std::string& name : log.lost_applications) {
        say(fmt::format(
            "  the application {} cannot start, because that member has no snapshot of it", name));
    }
    result_.update({{"member", survivor.seen->id}, {"kept", step.kept}, {"given_up", step.lost},
        {"last_index", log.index}, {"last_time", base::utc_text(log.time_ns)}, {"lost_behind", log.end},
        {"lost_applications", log.lost_applications}});
    return step;
}

Result<std::string> Takeover::abort() {
    const auto marked = mark();
    const auto newest = best();
    if (newest && (marked ? cluster::is_term_after_cut(marked->term, (*newest)->seen->log->term)
                          : has_votes(*(*newest)->seen->log))) {
        return fail(ErrorCode::kGeneric,
            "the zone has the votes already, and that cannot be undone: run the command without --abort");
    }
    way_on_ = "; run the command with --abort again";
    FULMAR_TRY_VOID(take("starting the members as they were", {Step::Kind::kAbort}, hosts_.near()));
    way_on_ = "";
    return fmt::format("zone '{}' has not taken over, and is a standby again", options_.zone);
}

Status Takeover::recover() {
    way_on_ = kFinishOrAbort;
    has_stopped_ = true;
    FULMAR_TRY_VOID(take("stopping the zone's members", {Step::Kind::kStop}, hosts_.near()));
    FULMAR_TRY(survivor, best());
    if (has_votes(*survivor->seen->log)) {
        return Done{};
    }
    const site::HostLog agreed = *survivor->seen->log;
    const Step step = plan(*survivor);
    if (!options_.is_agreed && !operator_agrees()) {
        FULMAR_TRY(undone, abort());
        return fail(ErrorCode::kGeneric, undone + ", because the answer was not yes; a script gives --yes");
    }
    FULMAR_TRY_VOID(
        take("marking the members", {.kind = Step::Kind::kMark, .mark = step.mark}, hosts_.near()));
    if (const auto again = best(); !again || *again != survivor || survivor->seen->log->end != agreed.end) {
        return fail(ErrorCode::kGeneric,
            "a log has changed meanwhile, because somebody has started or recovered a member");
    }
    return take(fmt::format("recovering the log of member {}", survivor->seen->id), step, {survivor});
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
        const bool is_far = view.member && hosts_.is_far((*view.member)->get<"memberId">());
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

Result<std::string> Takeover::finish() {
    FULMAR_TRY(survivor, best());
    const site::HostLog log = *survivor->seen->log;
    const bool has_begun = has_stopped_ || mark();
    std::vector<Host*> members;
    std::vector<cluster_client::MemberEndpoint> addresses;
    for (Host* host : hosts_.near()) {
        const int id = host->seen->id;
        if (has_member(log, id)) {
            const auto known = std::ranges::find(listed_, id, &cluster_client::MemberEndpoint::member_id);
            addresses.push_back({id, known != listed_.end() ? known->endpoint : host->seen->address});
            members.push_back(host);
        }
    }
    way_on_ = kFinish;
    if (has_begun) {
        FULMAR_TRY_VOID(take("starting the members", {Step::Kind::kJoin}, members));
    } else if (std::ranges::none_of(members, [](const Host* host) { return host->seen->runs; })) {
        way_on_ = "";
        return fail(ErrorCode::kGeneric,
            "the zone has the votes already, and its members are stopped: start them, unless another zone has taken over");
    }
    say("waiting for the applications");
    FULMAR_TRY_VOID(await_service(cluster_client::endpoints_text(addresses), members.size()));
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
    FULMAR_TRY(listed, cluster_client::parse_endpoints(options_.line.login.addresses.members));
    listed_ = std::move(listed);
    for (const std::string& machine : options_.machines) {
        FULMAR_TRY_VOID(site::check_machine(machine));
        hosts_.add(machine, std::nullopt);
    }
    for (const auto& [id, endpoint] : listed_) {
        hosts_.add(site::host_in(endpoint), id);
    }
    say("looking at the hosts");
    FULMAR_TRY_VOID(hosts_.find(options_.given_up));
    for (const Host& host : hosts_.all()) {
        if (!host.seen && (!host.listed || is_missed(*host.listed))) {
            say(fmt::format("  {} is left as it is: {}", host.machine, host.seen.error().message));
        }
    }
    FULMAR_TRY_VOID(check_chosen_member());
    if (options_.aborts) {
        return abort();
    }
    // A crash may have left a directory that can be read only after kStop.
    const auto newest = best();
    const bool is_recovered = newest && has_votes(*(*newest)->seen->log);
    if (newest) {
        FULMAR_TRY_VOID(check_not_replaced(**newest));
        FULMAR_TRY_VOID(is_recovered ? Done{} : check_silent_voters(**newest));
        FULMAR_TRY_VOID(is_recovered ? Done{} : check_given_up(*(*newest)->seen->log));
    }
    if (options_.is_dry_run) {
        FULMAR_TRY_VOID(newest);
        is_recovered ? say("the zone has the votes already") : void(plan(**newest));
        return std::string("nothing was changed");
    }
    FULMAR_TRY_VOID(is_recovered ? Done{} : recover());
    return finish();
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
