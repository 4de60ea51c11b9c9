#include "apps/fulmar/status/service_watch.h"

#include <algorithm>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/remote_line.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/watch/driver_view.h"
#include "base/printable.h"
#include "client/link_state.h"
#include "fulmar/client.h"

namespace fulmar::cli {
namespace {

/// A second leader may be in another zone. Only a member that is silent makes the tool wait so long.
constexpr Duration kWaitForSecondLeader = milliseconds(300);
/// If only suspended members have answered, a cluster that has replaced theirs may only be slower.
constexpr Duration kWaitForSuccessor = seconds(2);

using watch::is_led_by_another;

/// A leader without space cannot answer the tool, but serves the streams that it has. Returns whether a
/// follower's verdict has that trouble, which then says so.
bool blame_leaders_space(health::Verdict& verdict, const std::string& leader) {
    const auto mark = [&leader](health::Trouble& trouble) {
        const bool is_it = trouble.kind == health::Kind::kNoSpace && trouble.subject == leader;
        if (is_it) {
            trouble.when("leads", true);
        }
        return is_it;
    };
    return (verdict.cause && mark(verdict.cause->trouble)) || std::ranges::any_of(verdict.others, mark);
}

/// No member runs on such a driver, and another driver would not be told why the members refuse it.
bool has_tenants_driver(const std::string& dir) {
    const auto driver = watch::DriverView::open(dir);
    return driver && client::own_link_role(driver->counters()) == LinkRole::kTenant;
}

/// A cluster file's driver may be that of a member which has just ended. The tool then starts its own.
CallResult<std::unique_ptr<MemberLine>> open_by_any_driver(
    StatusOptions options, std::string_view verb, Duration wait_for_others) {
    options.wait_for_others = wait_for_others;
    const auto* const file = cluster_in_use();
    if (file != nullptr && options.common.dir == file->driver_dir) {
        if (is_driver_running(file->driver_dir)) {
            if (auto line = open_line(options, verb);
                line || has_failed_by(line, CallCause::kSilence) || has_tenants_driver(file->driver_dir)) {
                return line;
            }
        }
        options.common.dir = default_directory();
    }
    return open_line(options, verb);
}

}  // namespace

CallResult<Done> ServiceWatch::open() {
    FULMAR_TRY(line, open_by_any_driver(options_, verb_.get_name(), kWaitForSecondLeader));
    line_ = std::move(line);
    if (options_.is_remote()) {
        const auto heard = line_->heard();
        if (!heard.empty() && std::ranges::all_of(heard,
                                  [](const auto& each) { return health_in(each.second).is_suspended; })) {
            line_.reset();
            FULMAR_TRY(again, open_by_any_driver(options_, verb_.get_name(), kWaitForSuccessor));
            line_ = std::move(again);
        }
        return Done{};
    }
    FULMAR_TRY(own, line_->status());
    local_ = {own->get<"memberId">(), reader_of(options_, own).dir};
    return Done{};
}

CallResult<ServiceView> ServiceWatch::ask() {
    if (line_ == nullptr) {
        FULMAR_TRY_VOID(open());
    }
    const Instant began = line_->now();
    FULMAR_TRY(view, watch::view_service(*line_, rate_, options_.is_remote() ? nullptr : &local_));
    view.age = line_->now() - began;
    if (const auto* const file = cluster_in_use(); file != nullptr && !file->name.empty()) {
        view.facts.name = base::printable(file->name);
    }
    if (!options_.is_remote()) {
        return view;
    }
    const MemberStatus member = view.member.value();
    view.reader = reader_of(options_, member);
    if (is_led_by_another(member)) {
        const std::string refusal = line_->link_refusal();
        const std::string leader = std::to_string(member->get<"leaderId">());
        if (!blame_leaders_space(view.verdict, leader)) {
            view.verdict =
                watch::verdict_of_silence("member " + leader + " leads, but does not answer here" +
                                          (refusal.empty() ? ": check the network to its address" : refusal));
        }
    }
    if (const auto trouble = watch::two_leaders_among(line_->heard())) {
        // It comes first, since all else is the view of only one of the two.
        view.verdict.lead_with(*trouble);
        line_.reset();  // The next look asks all members again.
    }
    return view;
}

Duration ServiceWatch::election_timeout() {
    if (line_ == nullptr && !open()) {
        return {};
    }
    const auto zones = watch::view_zones(*line_);
    return zones ? zones->election_timeout : Duration{};
}

Result<ServiceView> ServiceWatch::look() {
    const auto is_settled = [](const CallResult<ServiceView>& view) {
        return view && view->member && (*view->member)->get<"isServing">() != 0;
    };
    const bool is_line_old = line_ != nullptr;
    CallResult<ServiceView> view = ask();
    // The leader may have changed since the line was opened, or its driver may have ended.
    const bool is_misled = view && view->member && options_.is_remote() && is_led_by_another(*view->member);
    if (!is_settled(view) && (is_line_old || is_misled || has_failed_by(view, CallCause::kDriverEnded))) {
        line_.reset();
        view = ask();
    }
    if (!is_settled(view)) {
        line_.reset();
    }
    if (stop_requested()) {
        return fail(ErrorCode::kGeneric, "interrupted");
    }
    if (has_failed_by(view, CallCause::kSilence) || has_failed_by(view, CallCause::kDriverEnded)) {
        const char* others =
            options_.is_remote() ? "" : "; other members may still serve, so ask one of them";
        return ServiceView{.verdict = watch::verdict_of_silence(view.error().message + others)};
    }
    FULMAR_TRY(seen, std::move(view));
    return seen;
}

}  // namespace fulmar::cli
