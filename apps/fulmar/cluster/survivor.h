/// Reads a stopped member's directory as the member would when it starts, and changes nothing in it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "cluster/vote_file.h"
#include "cluster_log/quorum_recovery.h"
#include "cluster_log/ring_reading.h"
#include "fulmar/result.h"

namespace fulmar::cli {

/// What a stopped member's directory says of it and of the cluster.
struct Survivor {
    cluster::Promise promise;
    archive::Recording log;
    std::int64_t log_end = 0;     ///< after the last whole message that the member would keep
    std::int64_t frames_end = 0;  ///< The files hold frames up to here, but those after log_end do not count.
    cluster::RingTail ring;       ///< The segments lack this part of the log.
    raft::Term last_term = 0;
    std::int64_t time_ns = 0;   ///< of the last entry that is not a layer's, since 1970
    std::int64_t snapshot = 0;  ///< the position of the newest one; 0: none
    std::vector<raft::MembershipEntry> memberships;
    cluster::History history;

    [[nodiscard]] const raft::Membership& membership() const { return memberships.back().membership; }
    /// Returns null if the log does not name this member.
    [[nodiscard]] const raft::Member* own() const { return cluster::find_survivor(membership(), promise); }
    /// Whether a recovery from this log can keep other members.
    [[nodiscard]] bool can_keep() const { return promise.owner == raft::kNobody && history.id().is_set(); }
    /// The next term is drawn, and is at least this.
    [[nodiscard]] raft::Term least_next_term() const {
        return cluster::branch_term(std::max(last_term, promise.state.term), 0);
    }
};

/// errors: the directory is not a member's.
[[nodiscard]] Result<cluster::Promise> read_promise(const std::string& dir);
/// errors: the member could not start from this directory, or its log names no members.
[[nodiscard]] Result<Survivor> examine_survivor(const std::string& dir);
/// The same for the log in the folder `files`, as if it ended at `until`.
[[nodiscard]] Result<Survivor> examine_survivor(
    const std::string& dir, const std::string& files, std::int64_t until);

}  // namespace fulmar::cli
