#include "operator_client/zone_takeover.h"

#include <algorithm>
#include <tuple>

#include "cluster/used_log.h"

namespace fulmar::operator_client {
namespace {

using RunStage = TakeoverView::Stage;
using Wish = TakeoverView::Wish;
using Choice = TakeoverChoice;

bool has_id(const std::vector<int>& ids, int id) {
    return std::ranges::count(ids, id) > 0;
}

Choice refusal(std::string why) {
    return {.refusal = std::move(why)};
}

std::optional<cluster::TakeoverMark> newest_mark(const TakeoverView& view) {
    return std::ranges::max_element(view.near, {}, &SeenHost::mark)->mark;
}

const SeenHost& best_host(const TakeoverView& view) {
    return *std::ranges::max_element(view.near, {}, [mark = newest_mark(view)](const SeenHost& host) {
        const HostLog log = host.log.value_or(HostLog{});
        const bool is_recovered = mark && cluster::is_term_after_cut(mark->term, log.term);
        return std::tuple(host.log.has_value(), is_recovered, log.can_start, log.term, log.end);
    });
}

std::ptrdiff_t near_voters(const TakeoverView& view, const HostLog& log) {
    return std::ranges::count_if(log.voters, [&view](int id) { return view.find_near(id) != nullptr; });
}

/// The hosts that answer have most votes, as they do after a recovery.
bool has_votes(const TakeoverView& view, const HostLog& log) {
    return 2 * near_voters(view, log) > std::ssize(log.voters);
}

Choice on_all_hosts(
    const TakeoverView& view, Choice::Kind kind, TakeoverStep step, RunStage stage = RunStage::kLooked) {
    Choice choice{kind, std::move(step), {}, stage};
    std::ranges::transform(view.near, std::back_inserter(choice.members), &SeenHost::id);
    return choice;
}

/// Two recoveries of one history would be two clusters, so the log that an earlier run has chosen counts.
std::optional<Choice> check_chosen_member(const TakeoverView& view) {
    const std::optional<cluster::TakeoverMark> mark = newest_mark(view);
    const SeenHost* chosen = mark ? view.find_near(mark->survivor) : nullptr;
    if (!mark || (chosen != nullptr && chosen->log) || has_id(view.given_up, mark->survivor)) {
        return std::nullopt;
    }
    if (chosen != nullptr && view.stage == RunStage::kLooked && view.wish != Wish::kDryRun) {
        // That finishes a move of its files.
        return Choice{Choice::Kind::kTake, {TakeoverStep::Kind::kStop}, {chosen->id}, RunStage::kSettled};
    }
    const std::string id = std::to_string(mark->survivor);
    return refusal(
        "an earlier run may have recovered member " + id +
        ", whose log cannot be read now: bring its host back or name it by --ssh, or keep it switched off and add --give-up " +
        id);
}

std::string why_replaced(const TakeoverView& view, int survivor, const HostLog& own) {
    for (const SeenHost& host : view.far) {
        if (!host.log || host.log->branch == 0) {
            continue;
        }
        // An old zone has votes in its own log. A learner's log may only be catching up with an earlier
        // takeover.
        if (near_voters(view, own) > 0 && cluster::is_term_after_cut(own.term, host.log->term)) {
            return "zone '" + host.zone + "' has taken over from this one, as the log on " + host.machine +
                   " shows: bring this zone back as its standby, and use `fulmar cluster move`";
        }
        // An older recovery has given up nothing of this log, and a zone that serves needs no step.
        if (host.runs && !host.log->has_member(survivor) && !has_votes(view, own) &&
            host.log->term > own.term) {
            return "zone '" + host.zone + "' has taken over and has given this one up, and its member on " +
                   host.machine +
                   " runs: bring this zone back as its standby, or stop all members of that zone first";
        }
    }
    return "";
}

/// The zone may serve already, although ssh reaches only some of its hosts.
std::string why_voters_count(const TakeoverView& view, int survivor, const HostLog& log) {
    std::string silent;
    for (const int id : log.voters) {
        silent += !view.is_missed(id) ? "" : (silent.empty() ? "" : ",") + std::to_string(id);
    }
    return silent.empty() || !has_id(log.voters, survivor)
               ? ""
               : "the zone may serve already, because its voters " + silent +
                     " cannot be reached: name their hosts by --ssh, or switch them off and add --give-up " +
                     silent;
}

/// Says why the run must not stop any member.
std::string why_not_begin(const TakeoverView& view, int survivor, const HostLog& log) {
    if (std::string why = why_replaced(view, survivor, log); !why.empty() || has_votes(view, log)) {
        return why;
    }
    if (std::string why = why_voters_count(view, survivor, log); !why.empty()) {
        return why;
    }
    const auto unknown = std::ranges::find_if(
        view.given_up, [&](int id) { return !log.has_member(id) && !has_id(view.listed, id); });
    return unknown == view.given_up.end() ? ""
                                          : "--give-up names " + std::to_string(*unknown) +
                                                ", which is no member: the cluster file lists the ids";
}

TakeoverPlan plan_for(const TakeoverView& view, int survivor, const HostLog& log) {
    TakeoverPlan plan{survivor, log};
    for (const auto* ids : {&log.voters, &log.learners}) {
        for (const int id : *ids) {
            if (id != survivor) {
                (has_id(log.keepable, id) && view.find_near(id) != nullptr ? plan.kept : plan.lost)
                    .push_back(id);
            }
        }
    }
    std::ranges::sort(plan.kept);
    std::ranges::sort(plan.lost);
    return plan;
}

Choice undo(const TakeoverView& view, const SeenHost& best) {
    const std::optional<cluster::TakeoverMark> mark = newest_mark(view);
    if (best.log &&
        (mark ? cluster::is_term_after_cut(mark->term, best.log->term) : has_votes(view, *best.log))) {
        return refusal(
            "the zone has the votes already, and that cannot be undone: run the command without --abort");
    }
    return on_all_hosts(view, Choice::Kind::kUndo, {TakeoverStep::Kind::kAbort});
}

Choice serve(const TakeoverView& view, int survivor, const HostLog& log) {
    const bool has_begun = view.stage >= RunStage::kStopped || newest_mark(view);
    Choice choice = on_all_hosts(
        view, Choice::Kind::kServe, {has_begun ? TakeoverStep::Kind::kJoin : TakeoverStep::Kind::kLook});
    choice.plan = {survivor, log};
    std::erase_if(choice.members, [&log](int id) { return !log.has_member(id); });
    const auto runs = [&view](int id) { return view.find_near(id)->runs; };
    if (!has_begun && view.wish != Wish::kDryRun && std::ranges::none_of(choice.members, runs)) {
        return refusal(
            "the zone has the votes already, and its members are stopped: start them, unless another zone has taken over");
    }
    return choice;
}

/// The members are stopped, and the operator has agreed.
Choice recover(const TakeoverView& view, const SeenHost& best, const TakeoverPlan& agreed) {
    const cluster::TakeoverMark mark{agreed.log.term, agreed.survivor};
    if (view.stage == RunStage::kStopped) {
        return on_all_hosts(
            view, Choice::Kind::kTake, {.kind = TakeoverStep::Kind::kMark, .mark = mark}, RunStage::kMarked);
    }
    if (best.id != agreed.survivor || !best.log || best.log->end != agreed.log.end) {
        return refusal("a log has changed meanwhile, because somebody has started or recovered a member");
    }
    return {Choice::Kind::kTake, {TakeoverStep::Kind::kRecover, {}, mark, agreed.lost, agreed.kept},
        {best.id}, RunStage::kRecovered};
}

}  // namespace

bool HostLog::has_member(int id) const {
    return has_id(voters, id) || has_id(learners, id);
}

const SeenHost* TakeoverView::find_near(int member) const {
    const auto found = std::ranges::find(near, member, &SeenHost::id);
    return found != near.end() ? &*found : nullptr;
}

bool TakeoverView::is_far(int member) const {
    return std::ranges::count(far, member, &SeenHost::id) > 0 ||
           std::ranges::any_of(
               near, [member](const SeenHost& host) { return has_id(host.far_members, member); });
}

bool TakeoverView::is_missed(int member) const {
    return !is_far(member) && find_near(member) == nullptr && !has_id(given_up, member);
}

TakeoverChoice next_takeover_step(const TakeoverView& view) {
    const bool has_stopped = view.stage >= RunStage::kStopped;
    if (std::optional<Choice> first = has_stopped ? std::nullopt : check_chosen_member(view)) {
        return *std::move(first);
    }
    const SeenHost& best = best_host(view);
    if (view.wish == Wish::kAbort) {
        return undo(view, best);
    }
    if (view.agreed && view.stage < RunStage::kRecovered) {
        return recover(view, best, *view.agreed);
    }
    if (std::string why = best.log && !has_stopped ? why_not_begin(view, best.id, *best.log) : "";
        !why.empty()) {
        return refusal(std::move(why));
    }
    if (best.log && (has_votes(view, *best.log) || view.stage == RunStage::kRecovered)) {
        return serve(view, best.id, *best.log);
    }
    // A crash may have left a directory that can be read only after this step.
    if (!has_stopped && view.wish != Wish::kDryRun) {
        return on_all_hosts(view, Choice::Kind::kTake, {TakeoverStep::Kind::kStop}, RunStage::kStopped);
    }
    if (!best.log) {
        return refusal("no member of the zone has a usable log (" + best.machine + ": " + best.why_no_log +
                       "): restore the backup instead");
    }
    return {.kind = Choice::Kind::kAsk, .plan = plan_for(view, best.id, *best.log)};
}

}  // namespace fulmar::operator_client
