/// Lets a cluster go on that has lost a quorum of its disks for good: the log of one member that is left gets
/// a leadership term and a membership in which this member is the only voter. The operator may keep other
/// members, which stay as learners. All other disks that its log names are given up (raft/given_up_disks.h).
///
/// What the others had acknowledged behind the end of this log is lost, and what this log holds counts as
/// committed, whether or not a client was told. Only an operator can decide that; nothing else may run on the
/// directory.
///
/// Under Durability::kMemory a restart loses a disk, so this is also the way on after a quorum has restarted.
///
/// From Level::kHistory on, a new history begins there too.
/// threads: values.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "cluster_log/log_branching.h"
#include "cluster_log/log_opening.h"
#include "raft/membership.h"

namespace fulmar::cluster {

/// Returns the member whose directory holds `promise`, or null.
[[nodiscard]] const raft::Member* find_survivor(const raft::Membership& last, const Promise& promise);

/// The only voter is the member of the last of `known` whose directory holds `promise`, and it comes first.
/// The members `kept` follow as learners, and the other disks of `known` are given up. `last_term` is the
/// log's.
/// errors: the survivor is none of the last membership, there is nothing to recover from, or one of `kept` is
/// no other member with a lasting disk.
[[nodiscard]] Result<raft::Membership> surviving_membership(const std::vector<raft::MembershipEntry>& known,
    const Promise& promise, raft::Term last_term, std::span<const raft::MemberId> kept = {});

/// errors: members are kept at Level::kFirst, where none could tell that it has committed beyond the branch.
[[nodiscard]] Status check_level_keeps(Level level, std::span<const raft::MemberId> kept);

/// From the system's randomness.
struct RecoveryDraw {
    std::uint64_t term = 0;
    HistoryId history;  ///< It is set.
};

/// Returns what LogBranching has to append to the log that `opening` has opened without an error. After a
/// crash meanwhile, the log can be recovered again.  units: epoch_ms since 1970, now
/// errors: those of surviving_membership() and check_level_keeps(), and a log of a level that this version does not know.
[[nodiscard]] Result<BranchPlan> plan_recovery(const LogOpening& opening, const RecoveryDraw& draw,
    std::int64_t epoch_ms, std::span<const raft::MemberId> kept = {});

}  // namespace fulmar::cluster
