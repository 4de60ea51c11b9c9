/// Raises the cluster's level (lib/decisions/0047). A leader raises an older log to kOldestServedLevel by
/// itself. A new cluster's level, and an operator's command, need every member's report that it supports the
/// level.
/// threads: the member's thread.
#pragma once

#include <optional>
#include <string>

#include "cluster/history.h"
#include "cluster/mac.h"
#include "cluster_member/options.h"
#include "fulmar/result.h"

namespace fulmar::raft {
class Node;
}

namespace fulmar::cluster {

class ConsensusLinks;
class LogAppender;
class PeerHistories;
class StateMachine;

class LevelSteps {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        const ConsensusLinks& links;
        const PeerHistories& peers;
        const StateMachine& state;
        LogAppender& log;
    };

    /// `draw` is a random secret that is new at each start. History ids are derived from it, and do not
    /// reveal it.
    LevelSteps(const Parts& parts, const Secret& draw) : parts_(parts), draws_(draw) {}

    /// A leader calls this after it has applied the first event of its term. It appends the first history of
    /// a new cluster, or raises an older log. Returns whether the leader may serve.
    [[nodiscard]] bool settle_first_level();

    /// Raises the level to the newest one. Only a leader that serves clients may call this.
    /// errors: one line that says why the level cannot be raised.
    [[nodiscard]] Status upgrade();
    /// Says which members an upgrade waits for. It is empty if there is nothing to wait for.
    [[nodiscard]] std::string upgrade_obstacles() const;
    /// Checks a member that is about to join.
    /// errors: its version cannot read the log's level, or its log belongs to another history.
    [[nodiscard]] Status check_newcomer(raft::MemberId member) const;

    /// Every member calls this with its chores.
    void watch() {
        if (!knows_level_) [[unlikely]] {
            await_level();
        }
    }
    /// Whether the level is known to admit the readers of 0.5.0, which show no pass.
    [[nodiscard]] bool has_old_readers() const;

  private:
    /// Returns the newest level that a member supports, or nothing if the member does not answer.
    [[nodiscard]] std::optional<Level> level_known_by(raft::MemberId member) const;
    /// Returns a member that has not matched its log with this leader's yet.
    [[nodiscard]] std::optional<raft::MemberId> unmatched_member() const;
    [[nodiscard]] HistoryId new_history_id(BranchCause cause) const;
    /// A log that has a history keeps it, so that backups, snapshots and bookmarks stay valid.
    [[nodiscard]] bool raise(Level level);
    void await_level();

    const Parts parts_;
    const MacKey draws_;
    raft::Term appended_in_ = -1;
    Level appended_ = Level::kFirst;  // the level that was appended in the term appended_in_
    std::int64_t first_commit_ = 0;   // the first one that this member has heard of
    bool knows_level_ = false;
};

}  // namespace fulmar::cluster
