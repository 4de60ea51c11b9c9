/// Raises the cluster's level (lib/decisions/0047): by itself in a new cluster, and otherwise on an
/// operator's command. Either way every member of the membership must have reported that it knows the level.
/// threads: the member's.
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
    /// All outlive it.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        const ConsensusLinks& links;
        const PeerHistories& peers;
        const StateMachine& state;
        LogAppender& log;
    };

    /// `draw` is random, and new at each start. History ids are made of it, and do not reveal it.
    LevelSteps(const Parts& parts, const Secret& draw) : parts_(parts), draws_(draw) {}

    /// A leader calls this after it has applied the first event of its term. In a new cluster it appends the
    /// first history. Returns whether the leader may serve.
    [[nodiscard]] bool settle_first_level();

    /// As a leader that serves: raises the level to the newest one.  errors: one line saying why not.
    [[nodiscard]] Status upgrade();
    /// Says which members an upgrade waits for. It is empty if there is nothing to wait for.
    [[nodiscard]] std::string upgrade_obstacles() const;
    /// errors: the member would end at the log, or is of another history.
    [[nodiscard]] Status check_newcomer(raft::MemberId member) const;

    /// As any member: gives the notice about open replays when it is due.
    void watch() {
        if (!has_given_notice_) {
            give_notice();
        }
    }
    /// Returns whether readers may replay the log although clients must log in.
    [[nodiscard]] bool are_replays_open() const;

  private:
    /// Returns the newest level that a member knows, or nothing if it does not answer.
    [[nodiscard]] std::optional<Level> level_known_by(raft::MemberId member) const;
    /// Returns a member that has not matched its log with this leader's yet.
    [[nodiscard]] std::optional<raft::MemberId> unmatched_member() const;
    [[nodiscard]] bool begin_history(Level level, BranchCause cause);
    /// A log that has a history keeps it, so that backups, snapshots and bookmarks stay valid.
    [[nodiscard]] bool append_newest_level();
    void give_notice();

    const Parts parts_;
    const MacKey draws_;
    raft::Term appended_in_ = -1;
    Level appended_ = Level::kFirst;  // in that term
    bool has_given_notice_ = false;
};

}  // namespace fulmar::cluster
