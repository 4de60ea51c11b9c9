#include "apps/fulmar/status/service_watch.h"

#include <algorithm>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/remote_line.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/watch/service/order_troubles.h"
#include "apps/watch/monitor.h"
#include "client/link_state.h"
#include "fulmar/client.h"
#include "health/path_troubles.h"
#include "health/trouble_list.h"

namespace fulmar::cli {
namespace {

/// A follower's own view is good enough, so its leader gets little time.
constexpr double kLeaderDetour_s = 1;

bool is_led_by_another(const MemberStatus& status) {
    return status->get<"leaderId">() >= 0 && status->get<"leaderId">() != status->get<"memberId">();
}

health::Cause silence_as_cause(const std::string& text) {
    return {health::Trouble{}.with("text", text).with("kind", "no_answer"), true};
}

bool is_out_of_room(const health::Trouble& trouble) {
    return trouble.kind == health::Kind::kLogFull || trouble.figures.contains("holds");
}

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

/// The leader does not know of it.
std::optional<health::Trouble> address_conflict_in(const std::string& dir) {
    if (const auto driver = watch::DriverView::open(dir)) {
        const metrics::Look look = watch::look_at(*driver);
        for (const observe::CounterView& counter : look.counters()) {
            if (counter.type_id == layout::counter_type::kPortAddressConflict && counter.value > 0) {
                return health::path_trouble(counter.type_id, counter.value);
            }
        }
    }
    return std::nullopt;
}

/// Returns nothing if the member refuses the question, since it is no sequencer.
CallResult<std::optional<OrderStatus>> order_if_any(MemberLine& line) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kSources}));
    if (!sbe::Decoder<sequencer::SequencerAnswer>::decode(bytes)) {
        return std::optional<OrderStatus>();
    }
    FULMAR_TRY(order, view_order(line));
    return std::optional(std::move(order));
}

/// No member runs on such a driver, and another driver would not be told why the members refuse it.
bool has_tenants_driver(const std::string& dir) {
    const auto driver = watch::DriverView::open(dir);
    return driver && client::own_link_role(driver->counters()) == LinkRole::kTenant;
}

/// A cluster file's driver may be that of a member which has just ended. The tool then starts its own.
CallResult<std::unique_ptr<MemberLine>> open_by_any_driver(StatusOptions options, std::string_view verb) {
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
    FULMAR_TRY(line, open_by_any_driver(options_, verb_.get_name()));
    line_ = std::move(line);
    if (options_.is_remote()) {
        return Done{};
    }
    FULMAR_TRY(own, line_->status());
    local_dir_ = reader_of(options_, own).dir;
    if (is_led_by_another(own) && !is_leader_closed_) {
        auto onward = open_remote_line({.dir = local_dir_}, verb_.get_name(),
            {.addresses = {.members = health_in(own).addresses}, .timeout_s = kLeaderDetour_s});
        is_leader_closed_ = !onward && !has_failed_by(onward, CallCause::kSilence);
        if (onward) {
            if (const auto told = (*onward)->status();
                told && (*told)->get<"role">() == cluster::StatusRole::kLeader) {
                line_ = *std::move(onward);
            }
        }
    }
    return Done{};
}

CallResult<ServiceView> ServiceWatch::ask() {
    if (line_ == nullptr) {
        FULMAR_TRY_VOID(open());
    }
    FULMAR_TRY(order, order_if_any(*line_));
    FULMAR_TRY(member, line_->status());
    // They are only shown, so the verdict does without them.
    auto parties = ask_for_parties(*line_, member, order.has_value());
    health::Troubles troubles = troubles_in(member);
    if (order) {
        mark_parked(*order, troubles);
        troubles = order_troubles(*order, std::move(troubles));
        // One look cannot tell a lasting hold from the short ones under load. The member can.
        if (std::ranges::none_of(troubles, is_out_of_room)) {
            std::erase_if(troubles, [](const auto& each) { return each.kind == health::Kind::kInputsHeld; });
        }
    }
    const auto conflict = options_.is_remote() ? std::nullopt : address_conflict_in(local_dir_);
    if (conflict && std::ranges::count(troubles, conflict->kind, &health::Trouble::kind) == 0) {
        troubles.push_back(*conflict);
    }
    const auto told = health::decode_cause(member->data<"troubles">());
    ServiceView view{verdict_of(std::move(troubles), told),
        options_.is_remote() ? reader_of(options_, member) : health::Reader{.dir = local_dir_}, member,
        std::move(order), parties ? *std::move(parties) : std::vector<Party>{},
        zones_to_show(*line_, member)};
    // A member whose port is silent knows nothing of the others, so its advice would mislead.
    if (conflict && conflict->figures.contains("silent")) {
        view.verdict = {health::Cause{*conflict, true}};
    }
    if (options_.is_remote() && is_led_by_another(member)) {
        const std::string refusal = line_->link_refusal();
        const std::string leader = std::to_string(member->get<"leaderId">());
        if (!blame_leaders_space(view.verdict, leader)) {
            view.verdict = {
                silence_as_cause("member " + leader + " leads, but does not answer here" +
                                 (refusal.empty() ? ": check the network to its address" : refusal))};
        }
    }
    return view;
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
        return ServiceView{.verdict = {silence_as_cause(view.error().message)}};
    }
    FULMAR_TRY(seen, std::move(view));
    return seen;
}

}  // namespace fulmar::cli
