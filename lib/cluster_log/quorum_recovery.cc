#include "cluster_log/quorum_recovery.h"

#include <algorithm>
#include <string>
#include <utility>

#include "raft/given_up_disks.h"

namespace fulmar::cluster {

Result<raft::Membership> surviving_membership(
    const std::vector<raft::MembershipEntry>& known, const raft::DiskId& disk) {
    const raft::Membership& last = known.back().membership;
    const auto own = std::find_if(last.members.begin(), last.members.end(),
        [&disk](const raft::Member& member) { return member.disk.is_set() && member.disk == disk; });
    if (own == last.members.end() || raft::stands_for_given_up(*own)) {
        return fulmar::fail(ErrorCode::kGeneric,
            "the log does not name this member's disk: it never had a leader, was replaced or given up, or runs with "
            "durability `memory`; the cluster cannot go on from it");
    }
    if (own->is_voter && last.voters() == 1) {
        return fulmar::fail(ErrorCode::kGeneric,
            "member " + std::to_string(own->id) + " is the only voter already: start it, and it leads");
    }
    raft::Membership next{{{.id = own->id, .disk = disk, .is_voter = true}}};
    for (const raft::MembershipEntry& entry : known) {
        for (const raft::Member& member : entry.membership.members) {
            if (member.disk != disk) {
                raft::give_up(next, member.disk);
            }
        }
    }
    return next;
}

Result<BranchPlan> plan_recovery(const LogOpening& opening, const RecoveryDraw& draw, std::int64_t epoch_ms) {
    if (opening.history().error()) {
        return Unexpected{*opening.history().error()};
    }
    const raft::LogFacts& facts = opening.facts();
    FULMAR_TRY(membership, surviving_membership(facts.memberships, opening.disk()));
    const Level level = opening.history().lineage().history.level;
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
