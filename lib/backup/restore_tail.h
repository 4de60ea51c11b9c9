/// What a restore appends to the old log: a term, the surviving part of a batch, the new history and its
/// members, and the entries that list what the directories hold.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <vector>

#include "backup/restore_plan.h"
#include "cluster_log/log_branching.h"

namespace fulmar::backup {

/// What the new cluster gets from the system's randomness and its clock.
struct RestoreDraw {
    std::uint64_t term = 0;
    cluster::HistoryId history;  ///< It is set.
    std::int64_t time_ns = 0;    ///< now, since 1970
};

/// `members` are the voters of the new cluster. The old members' disks are given up, as far as one frame can
/// name them.
[[nodiscard]] cluster::BranchPlan plan_tail(
    const RestorePlan& plan, const RestoreDraw& draw, std::vector<raft::Member> members);

}  // namespace fulmar::backup
