// The operator runs `fulmar cluster takeover`, whose own code chooses each step. A run may end in any step,
// which has then reached only some hosts. Members restart between the runs, and a run may be an abort.
#include <algorithm>
#include <string>

#include "raft/given_up_disks.h"
#include "tests/sim/together/zones_world.h"

namespace fulmar::sim {

using operator_client::TakeoverChoice;
using operator_client::TakeoverStep;
using operator_client::TakeoverView;

operator_client::HostLog ZonesWorld::host_log(
    raft::Term term, std::int64_t end, const raft::Membership& membership, const cluster::History& history) {
    operator_client::HostLog log{term, end};
    for (const cluster::Branch& branch : history.branches) {
        log.branch = branch.cause == cluster::BranchCause::kRecovered ? branch.position : 0;
    }
    for (const raft::Member& member : membership.members) {
        if (!raft::stands_for_given_up(member)) {
            (member.is_voter ? log.voters : log.learners).push_back(member.id);
            log.keepable.push_back(member.id);
        }
    }
    return log;
}

operator_client::SeenHost ZonesWorld::look_at(ClusterHost& host) {
    await("the member has read its log", [&host] { return !host.is_up() || host.member() != nullptr; });
    operator_client::SeenHost seen{{.id = host.id(),
        .runs = host.is_up(),
        .mark = cluster::DirectoryMarks::of(host.disk().list()).takeover}};
    for (const auto& other : hosts_) {
        if (zone_of(other->id()) != zone_of(host.id())) {
            seen.far_members.push_back(other->id());
        }
    }
    const cluster::Member* member = host.member();
    operator_client::HostLog log =
        member == nullptr ? cut_log(host, INT64_MAX)
                          : host_log(member->consensus().terms().last_term(), member->consensus().log_end(),
                                member->consensus().membership(), member->state().history());
    if (const HistoryOracle::Copy copy = oracle_.copy_in(MemberDirectory(host.disk()));
        member == nullptr && usable_ends_.contains(&host) && copy.usable_end != copy.end) {
        log.end = copy.usable_end >= 0
                      ? copy.usable_end
                      : oracle_.copy_in(MemberDirectory(host.disk(), port::kOldCopyFolder)).usable_end;
        log.term = oracle_.term_at(log.end);
        log.is_older = true;
    }
    seen.log = std::move(log);
    return seen;
}

TakeoverView ZonesWorld::view_of(int zone) {
    TakeoverView view;
    for (ClusterHost* host : hosts_of(zone)) {
        view.near.push_back(look_at(*host));
    }
    return view;
}

void ZonesWorld::put_mark(ClusterHost& host, const std::optional<cluster::TakeoverMark>& mark) {
    drivers::MemoryDisk& disk = host.disk();
    if (const auto former = cluster::DirectoryMarks::of(disk.list()).takeover) {
        (void)disk.remove(former->name());
    }
    if (mark) {
        disk.close(disk.create(mark->name(), 0).file);
    }
    disk.sync_directory();
}

void ZonesWorld::take_step(ClusterHost& host, const TakeoverStep& step) {
    using enum TakeoverStep::Kind;
    const bool is_marked = cluster::DirectoryMarks::of(host.disk().list()).takeover.has_value();
    if (step.kind == kStop || step.kind == kMark || (is_marked && step.kind >= kJoin)) {
        kill(host, kForEver, false);
    }
    if (step.kind == kMark || step.kind == kAbort) {
        put_mark(host, step.kind == kMark ? std::optional(step.mark) : std::nullopt);
    }
    if (step.kind >= kJoin && !host.is_up()) {
        back_at_[static_cast<std::size_t>(host.id())] = time_.now + milliseconds(choices_.between(0, 300));
    }
}

bool ZonesWorld::run_takeovers(int zone, const Recover& recover) {
    using enum TakeoverChoice::Kind;
    bool has_recovered = false;
    std::int64_t interruptions = choices_.between(0, 4);
    for (TakeoverView view = view_of(zone); !verdict_.failed();) {
        const TakeoverChoice choice = next_takeover_step(view);
        const bool is_last = choice.kind == kServe || choice.kind == kUndo || choice.kind == kRefuse;
        const bool is_interrupted = interruptions > 0 && choices_.chance(0.35);
        if (choice.kind == kServe && !has_recovered) {
            std::ranges::for_each(hosts_of(zone),
                [this](ClusterHost* host) { take_step(*host, {TakeoverStep::Kind::kAbort}); });
            return false;
        }
        if ((choice.kind == kRefuse) != (has_recovered && view.wish == TakeoverView::Wish::kAbort)) {
            verdict_.fail(
                choice.kind == kRefuse ? "the takeover refuses: " + choice.refusal : "a recovery is undone");
        } else if (choice.kind == kAsk) {
            view.agreed = choice.plan;
        } else if (choice.step.kind != TakeoverStep::Kind::kRecover) {
            for (const int id : choice.members) {
                if (!is_interrupted || choices_.chance(0.5)) {
                    take_step(*hosts_[static_cast<std::size_t>(id)], choice.step);
                }
            }
        } else if (!is_interrupted || choices_.chance(0.5)) {
            std::exchange(has_recovered, true) ? verdict_.fail("the takeover recovers a second log")
                                               : recover(choice);
        }
        if (choice.kind == kServe && !is_interrupted) {
            break;
        }
        if (!is_interrupted && !is_last) {
            view.near = view_of(zone).near;
            view.stage = choice.kind == kTake ? choice.stage : view.stage;
            continue;
        }
        verdict_.note("a run of the takeover ends");
        result_.count(HistoryCount::kTakeoverInterrupted);
        for (const ClusterHost* host : hosts_of(zone)) {
            Instant& back_at = back_at_[static_cast<std::size_t>(host->id())];
            back_at = !host->is_up() && choices_.chance(0.3) ? time_.now : back_at;
        }
        run_for(milliseconds(choices_.between(310, 600)));
        view = view_of(zone);
        view.wish = --interruptions >= 0 && choices_.chance(0.2) ? TakeoverView::Wish::kAbort
                                                                 : TakeoverView::Wish::kTakeOver;
    }
    return true;
}

}  // namespace fulmar::sim
