#include "apps/fulmar/cluster/leader_line.h"

#include <utility>

#include "apps/fulmar/cluster/member_troubles.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/remote_line.h"
#include "apps/fulmar/sequencer/control.h"
#include "apps/fulmar/sequencer/retention.h"
#include "fulmar/client.h"

namespace fulmar::cli {

namespace {

bool names_other_leader(const MemberStatus& status) {
    return status->get<"leaderId">() >= 0 && status->get<"leaderId">() != status->get<"memberId">();
}

CallResult<LeaderLine::View> view_of_member(MemberLine& line) {
    FULMAR_TRY(status, line.status());
    if (status->get<"isServing">() == 0) {
        return LeaderLine::View{std::move(status)};
    }
    FULMAR_TRY(zones, view_zones(line));
    return LeaderLine::View{std::move(status), std::move(zones)};
}

/// Closes the line if it finds no leader, since a new one asks all members.
CallResult<LeaderLine::View> view_over_network(std::unique_ptr<MemberLine>& line) {
    auto view = view_of_member(*line);
    if (view && names_other_leader(view->status) && line->turn_to(view->status->get<"leaderId">())) {
        view = view_of_member(*line);
    }
    if (!view || view->status->get<"leaderId">() != view->status->get<"memberId">()) {
        line.reset();
    }
    return view;
}

CallResult<std::optional<OrderStatus>> order_of_member(MemberLine& line) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kSources}));
    if (!sbe::Decoder<sequencer::SequencerAnswer>::decode(bytes)) {
        return std::optional<OrderStatus>();
    }
    FULMAR_TRY(order, view_order(line));
    // A member at level 1 has none, and the advice does without it.
    if (auto retention = view_retention(line)) {
        order.retention = *std::move(retention);
    }
    return std::optional(std::move(order));
}

}  // namespace

LeaderLine::LeaderLine(Common common, MemberLogin login)
    : common_(std::move(common)), login_(std::move(login)) {}

CallResult<Done> LeaderLine::open() {
    if (line_ != nullptr) {
        return Done{};
    }
    questions_.reset();
    if (!login_.addresses.members.empty() && is_dir_used_ && !is_driver_running(common_.dir)) {
        common_.dir = default_directory();  // The tool then starts a driver of its own.
    }
    FULMAR_TRY(own, OperatorLine::open_instead_of_login(common_, "cluster", login_));
    is_local_ = own != nullptr;
    line_ = std::move(own);
    if (!is_local_) {
        FULMAR_TRY(remote, open_remote_line(common_, "cluster", login_));
        line_ = std::move(remote);
    }
    is_dir_used_ = true;
    return Done{};
}

CallResult<LeaderLine::View> LeaderLine::look() {
    FULMAR_TRY_VOID(open());
    if (!is_local_) {
        return view_over_network(line_);
    }
    auto own = view_of_member(*line_);
    if (!own) {
        line_.reset();
    } else if (names_other_leader(own->status) && line_->now() >= ask_beyond_at_) {
        auto beyond = look_beyond(own->status);
        why_not_leaders_ = beyond ? "" : beyond.error().message;
        if (beyond) {
            return beyond;
        }
        ask_beyond_at_ = line_->now() + login_.timeout();
    }
    return own;
}

CallResult<LeaderLine::View> LeaderLine::look_beyond(const MemberStatus& own) {
    if (questions_ == nullptr) {
        MemberLogin login = login_;
        login.addresses.members = health_in(own).addresses;
        FULMAR_TRY(remote, open_remote_line({line_->reach().dir, common_.json}, "cluster", login));
        questions_ = std::move(remote);
    }
    return view_over_network(questions_);
}

CallResult<std::optional<OrderStatus>> LeaderLine::order() {
    FULMAR_TRY_VOID(open());
    FULMAR_TRY(own, order_of_member(*line_));
    if (own && !own->is_serving && questions_ != nullptr) {
        return order_of_member(*questions_);
    }
    return own;
}

CallResult<Done> LeaderLine::command(const operator_client::ClusterCommand& command) {
    FULMAR_TRY_VOID(open());
    return line_->command(command);
}

CallResult<sequencer::ControlOutcome> LeaderLine::control(const sequencer::ControlCommand& command) {
    // The command may start a driver of its own, and a process has only one.
    questions_.reset();
    line_.reset();
    return give_sequencer_command(common_, login_, command);
}

}  // namespace fulmar::cli
