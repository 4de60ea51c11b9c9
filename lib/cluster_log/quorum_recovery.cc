#include "cluster_log/quorum_recovery.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

/// Under Durability::kMemory every restart names new disks, and a cluster may be recovered any number of
/// times.
constexpr std::size_t kGivenUpInMemoryMax = 16;

/// The name of a disk ends with its member's process, so only the newest ones can come back.
void give_up_newest(const raft::Membership& last, raft::Membership& next) {
    const raft::Member own = next.members.front();
    std::vector<raft::Member> old = last.members;
    std::stable_partition(old.begin(), old.end(), std::not_fn(raft::stands_for_given_up));
    for (const raft::Member& member : old) {
        if (member.id != own.id && member.disk != own.disk && next.members.size() <= kGivenUpInMemoryMax) {
            raft::give_up(next, member.disk);
        }
    }
}

Status keep_as_learner(const raft::Membership& last, raft::MemberId id, raft::Membership& next) {
    const raft::Member* member = last.find(id);
    if (member == nullptr || raft::stands_for_given_up(*member) || next.find(id) != nullptr ||
        !member->disk.is_set()) {
        return fulmar::fail(ErrorCode::kGeneric,
            "member " + std::to_string(id) +
                " cannot be kept: name only other members whose disks this log knows, and each of them once");
    }
    next.members.push_back({.id = id, .disk = member->disk, .is_voter = false});
    return Done{};
}

}  // namespace

const raft::Member* find_survivor(const raft::Membership& last, const Promise& promise) {
    if (promise.owner != raft::kNobody) {
        return last.find(promise.owner);
    }
    const auto own = std::ranges::find(last.members, promise.disk, &raft::Member::disk);
    return own == last.members.end() || !own->disk.is_set() ? nullptr : &*own;
}

Result<raft::Membership> surviving_membership(const std::vector<raft::MembershipEntry>& known,
    const Promise& promise, raft::Term last_term, std::span<const raft::MemberId> kept) {
    const raft::Membership& last = known.back().membership;
    const raft::Member* own = find_survivor(last, promise);
    if (own == nullptr || raft::stands_for_given_up(*own)) {
        return fulmar::fail(ErrorCode::kGeneric,
            "the log does not name this member's disk: it never had a leader, or was removed, replaced or given up, so "
            "go on from another member; if 0.1.0 ran it with durability `memory`, start it once with this "
            "version, and try again");
    }
    const bool in_memory = promise.owner != raft::kNobody;
    if (own->is_voter && last.voters() == 1 &&
        (!in_memory || is_untouched_branch(promise, last_term, last))) {
        return fulmar::fail(ErrorCode::kGeneric,
            "member " + std::to_string(own->id) + " is the only voter already: start it, and it leads");
    }
    raft::Membership next{{{.id = own->id, .disk = promise.disk, .is_voter = true}}};
    if (in_memory && !kept.empty()) {
        return fulmar::fail(ErrorCode::kGeneric,
            "no member can be kept under durability `memory`, where a restart loses the disk: give up all others");
    }
    if (in_memory) {
        give_up_newest(last, next);
        return next;
    }
    for (const raft::MemberId id : kept) {
        FULMAR_TRY_VOID(keep_as_learner(last, id, next));
    }
    for (const raft::MembershipEntry& entry : known) {
        for (const raft::Member& member : entry.membership.members) {
            if (std::ranges::count(next.members, member.disk, &raft::Member::disk) == 0) {
                raft::give_up(next, member.disk);
            }
        }
    }
    return next;
}

Status check_level_keeps(Level level, std::span<const raft::MemberId> kept) {
    if (level < Level::kHistory && !kept.empty()) {
        return fulmar::fail(ErrorCode::kGeneric,
            "no member can be kept at level 1, where members cannot compare their histories: give up all others");
    }
    return Done{};
}

Result<BranchPlan> plan_recovery(const LogOpening& opening, const RecoveryDraw& draw, std::int64_t epoch_ms,
    std::span<const raft::MemberId> kept) {
    if (opening.history().error()) {
        return Unexpected{*opening.history().error()};
    }
    const raft::LogFacts& facts = opening.facts();
    FULMAR_TRY(membership,
        surviving_membership(facts.memberships, opening.promise(), facts.terms.last_term(), kept));
    const Level level = opening.history().lineage().history.level;
    FULMAR_TRY_VOID(check_level_keeps(level, kept));
    return BranchPlan{
        .term = branch_term(std::max(facts.terms.last_term(), opening.promised().term), draw.term),
        .membership = std::move(membership),
        .history = level >= Level::kHistory ? draw.history : HistoryId{},
        .level = level,
        .cause = BranchCause::kRecovered,
        .time_ns = epoch_ms * 1'000'000,
        .entries = {}};
}

}  // namespace fulmar::cluster
