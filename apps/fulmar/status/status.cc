// fulmar status says whether the service works. If not, it says why, since when, and what helps.
#include <algorithm>
#include <ctime>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/site/secure_status.h"
#include "apps/fulmar/status/service_screen.h"
#include "apps/fulmar/status/service_watch.h"
#include "apps/fulmar/status/verbs.h"
#include "apps/watch/driver_view.h"
#include "apps/watch/service/service_json.h"
#include "config/text.h"
#include "drivers/memory_map/system_clock.h"
#include "health/link_facts.h"

namespace fulmar::cli {
namespace {

constexpr double kWaitPause_s = 0.1;
/// The leader counts on a member that has just ended for up to two election timeouts, and at least a second.
constexpr Duration kWholeFor = seconds(2);

struct LiveWish {
    std::string application;
    std::uint32_t replicas = 0;
};

struct StatusFlags {
    std::shared_ptr<StatusOptions> line;
    bool checks = false;
    bool waits = false;
    bool wants_whole = false;
    std::vector<std::string> live;
};

std::optional<LiveWish> parse_live_wish(const std::string& text) {
    const std::size_t equals = text.rfind('=');
    const std::int32_t count = config::parse_int32(text.substr(equals + 1)).value_or(0);
    if (equals == 0 || equals == std::string::npos || count <= 0) {
        return std::nullopt;
    }
    return LiveWish{text.substr(0, equals), static_cast<std::uint32_t>(count)};
}

std::string why_not_whole(const MemberStatus& status) {
    using enum health::Kind;
    constexpr std::array kMissing{kUnreachable, kLostDisk, kRestarted, kCatchingUp, kMemberBehind};
    const health::Troubles troubles = troubles_in(status);
    const auto missing = std::ranges::find_first_of(troubles, kMissing, {}, &health::Trouble::kind);
    std::string id = missing == troubles.end() ? "" : missing->subject;
    // A new leader gives the others some time before they count as missing.
    const bool leads = status->get<"leaderId">() == status->get<"memberId">();
    for (const auto member : status->group<"members">()) {
        if (id.empty() && leads && member.get<"isVoter">() != 0 && member.get<"acknowledged">() < 0) {
            id = std::to_string(member.get<"id">());
        }
    }
    return id.empty() ? "" : "member " + id + " is missing or has not caught up";
}

std::string why_not_live(const LiveWish& wish, const std::optional<OrderStatus>& order) {
    if (!order) {
        return "the cluster is no sequencer, so it has no replicas";
    }
    if (!order->is_serving) {
        return "only the leader knows the replicas: ask it with --cluster, or with --members and a login";
    }
    const auto found = std::ranges::find(order->sources, wish.application, &SourceStatus::name);
    const std::uint32_t live =
        found == order->sources.end() ? 0 : found->counts.value_or(ReplicaCounts{}).live;
    return live >= wish.replicas ? ""
                                 : fmt::format("'{}' has {} of {} live replicas",
                                       base::printable(wish.application), live, wish.replicas);
}

/// Returns the first condition that does not hold, or an empty text. The verdict has its own words.
std::string unmet_condition(const StatusFlags& flags, const ServiceView& view) {
    if (view.verdict.is_stopped() || !view.member) {
        return "";
    }
    const MemberStatus& status = *view.member;
    if (status->get<"leaderId">() == status->get<"memberId">() && status->get<"isServing">() == 0) {
        return "the leader does not serve yet";
    }
    std::string why = flags.wants_whole ? why_not_whole(status) : "";
    for (const std::string& text : flags.live) {
        why = why.empty() ? why_not_live(parse_live_wish(text).value_or(LiveWish{}), view.order) : why;
    }
    return why;
}

/// With --wait it looks until the conditions hold or the time is over, and says what it waits for.
Result<ServiceView> await_service(const StatusFlags& flags, const CLI::App& verb) {
    StatusOptions options = *flags.line;
    drivers::SystemClock clock;
    const Instant end = !flags.waits                  ? clock.now()
                        : verb.count("--timeout") > 0 ? clock.now() + options.login.timeout()
                                                      : Instant::never();
    if (flags.waits) {
        options.login.timeout_s = std::min(options.login.timeout_s, StatusOptions().login.timeout_s);
    }
    ServiceWatch watch(options, verb);
    std::string told;
    for (Instant met_at = Instant::never();;) {
        FULMAR_TRY(view, watch.look());
        const std::string lacking = view.verdict.cause && view.verdict.cause->stops
                                        ? words_for(view.verdict.cause->trouble, view.reader).text
                                        : unmet_condition(flags, view);
        const Instant now = clock.now();
        met_at = lacking.empty() ? earlier(met_at, now) : Instant::never();
        const auto has_lasted = [&] {
            return now - met_at >= kWholeFor && now - met_at >= watch.election_timeout() * 2;
        };
        if (now >= end || (lacking.empty() && (!flags.wants_whole || has_lasted()))) {
            return view;
        }
        if (!lacking.empty() && std::exchange(told, lacking) != lacking) {
            fmt::print(stderr, "fulmar status: waiting, because {}\n", lacking);
        }
        (void)wait_seconds(kWaitPause_s);
    }
}

/// The members know only of their own certificates, and of those of linked peers.
void warn_of_certificates(const StatusOptions& options) {
    std::vector<std::string> lines = expiry_warnings(cluster_in_use());
    const std::string& dir = options.common.dir;
    if (const auto driver = watch::DriverView::open(dir);
        driver && options.is_remote() && is_driver_running(dir)) {
        const std::int64_t now = std::time(nullptr);
        health::LinkFacts facts;
        driver->counters().for_each([&](const observe::CounterView& each) { facts.read(each, now * 1000); });
        if (const auto trouble = health::expiry_trouble(facts.expires_at, facts.due_at, now);
            trouble && facts.expires_at > 0) {
            lines.push_back(dir + ": " + words_for(*trouble, health::Reader{.dir = dir}).text);
        }
    }
    for (const std::string& line : lines) {
        fmt::print(stderr, "fulmar status: warning: {}\n", base::printable(line));
    }
}

int show_status(const StatusFlags& flags, const CLI::App& verb) {
    watch_signals();
    warn_of_certificates(*flags.line);
    const auto view = await_service(flags, verb);
    if (!view) {
        return report("status", view.error());
    }
    const std::string unmet = unmet_condition(flags, *view);
    if (flags.line->common.json) {
        nlohmann::ordered_json all = service_json(*view);
        all["unmet"] = unmet.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(unmet);
        print_json(all);
    } else {
        // The terminal breaks long lines itself, so that a command can be copied whole.
        fmt::print("{}\n", fmt::join(service_lines(*view, {.has_colour = Screen::of_output(false).has_colour},
                                         ServiceVerb::kStatus),
                               "\n"));
        (void)std::fflush(stdout);
    }
    const bool checks = flags.checks || flags.waits || flags.wants_whole || !flags.live.empty();
    if (checks && !unmet.empty()) {
        return report("status", {ErrorCode::kGeneric, unmet});
    }
    return !view->member || (checks && view->verdict.is_stopped()) ? kExitFailed : kExitPass;
}

}  // namespace

Run add_status(CLI::App& app) {
    auto flags = std::make_shared<StatusFlags>();
    auto* verb = app.add_subcommand("status", "say whether the service works, and if not why and what helps");
    flags->line = add_status_options(*verb);
    verb->get_option("--timeout")
        ->description("seconds to wait for the answer; with --wait, for the conditions");
    verb->add_flag("--check", flags->checks, "end with status 1 if the service is stopped");
    verb->add_flag(
        "--wait", flags->waits, "wait until the check passes, without end unless --timeout is given");
    verb->add_flag("--whole", flags->wants_whole,
        "also check that every member is there and has caught up; with --wait, the check must pass for 2 s, and for two election timeouts");
    verb->add_option("--live", flags->live, "also check that an application has so many live replicas")
        ->option_text("NAME=N")
        ->allow_extra_args(false)
        ->check([](const std::string& text) {
            return parse_live_wish(text) ? ""
                                         : "write an application's name and a number above 0, such as bank=3";
        });
    verb->footer(
        "The first line says \"No problems\", \"At risk\" or \"Stopped\". A service at risk works, and passes the\n"
        "check. `fulmar cluster status` and `fulmar sequencer status` have the details.");
    return [flags, verb] { return show_status(*flags, *verb); };
}

}  // namespace fulmar::cli
