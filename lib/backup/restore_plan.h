/// Decides from a backup's catalog what a restore reads and writes (lib/decisions/0054).
/// threads: values and pure functions.  errors: one line that says what the backup can give instead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "backup/bound.h"
#include "backup/catalog.h"
#include "raft/membership.h"
#include "sequencer/order/claims.h"
#include "sequencer/order/order_state.h"

namespace fulmar::backup {

struct RestoreRequest {
    Bound to;  ///< the last index, position or time that survives
    /// The new members hold the log from here, or from earlier where an application needs that. Without it,
    /// they hold what the old members held.
    Bound from{};
    std::vector<std::string> skipped{};  ///< names of snapshot files in the backup that must not be used
    std::vector<std::string> without{};  ///< required applications that may be lost
};

/// The part of the backup in which a restore looks for its cut.
struct RestoreRange {
    Stretch stretch;
    /// The members' snapshots in the stretch up to the request's bound. The oldest comes first.
    std::vector<MemberSnapshot> member_snapshots;
    /// The cut is not before this position, so that it includes every snapshot of the wanted index.
    std::int64_t least_position = 0;
};

/// Where the old history ends.
struct Cut {
    /// The log before `place.position` is copied. Index and time are the last that survive.
    Place place;
    /// The surviving part of the batch at that position, or empty. It becomes the new term's first event.
    std::vector<std::byte> batch{};
    raft::Term term = 0;
    raft::Membership membership{};
    std::set<std::string> backups{};  ///< the names that have a claim
};

struct RestorePlan {
    ClusterFacts cluster;
    Cut cut;
    Place begin{};  ///< The log is copied from here: 0, or the first of `member_snapshots`.
    std::vector<MemberSnapshot> member_snapshots{};
    std::vector<ApplicationSnapshot> application_snapshots{};
    sequencer::Claims::Limits later_limits{};  ///< the changes after the cut, which the restore keeps
    std::vector<std::string> warnings{};  ///< a line for each application that cannot come back by itself

    /// Returns how many bytes are copied into each directory.
    [[nodiscard]] std::uint64_t length() const;
};

/// errors: the backup does not hold `request.to`, or a skipped file is no snapshot of it.
[[nodiscard]] Result<RestoreRange> find_range(const Catalog& catalog, const RestoreRequest& request);

/// `order` and `claims` are the state at the cut. They are empty in a plain cluster.
/// errors: a required application cannot be rebuilt.
[[nodiscard]] Result<RestorePlan> plan_restore(const Catalog& catalog, const RestoreRequest& request,
    const RestoreRange& range, Cut cut, const sequencer::OrderState& order, const sequencer::Claims& claims);

}  // namespace fulmar::backup
