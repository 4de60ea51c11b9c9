/// Exchanges levels and histories with the other members, and keeps out a member whose log belongs to another
/// history.
///
/// The consensus assumes that two logs with the same term at a position are equal up to there. That is false
/// if a peer's directory comes from another cluster, or from before a restore. So such a peer is ignored. If
/// most of the configured members have another history than this member, this member exits.
///
/// A member that a recovery has kept still has the old history. It follows the new one unless it has gone
/// beyond the branch, and takes no part in the old one from the first message of the new term on.
///
/// threads: the member's thread.
/// errors: error() is permanent.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/history_scan.h"
#include "cluster_member/options.h"
#include "raft/node.h"

namespace fulmar::cluster {

class ConsensusLinks;
class FormerMembers;
class StateMachine;
struct Direction;

/// Returns the position at which `history` branched off from the history `from`, if only recoveries lie
/// between them.
[[nodiscard]] std::optional<std::int64_t> recovered_at(const History& history, const HistoryId& from);

/// Returns the position up to which two histories are equal, if each was recovered from the last one that
/// they share, and neither from the other.
[[nodiscard]] std::optional<std::int64_t> parted_at(const History& one, const History& other);

class PeerHistories {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        ConsensusLinks& links;
        const FormerMembers& former;
        const StateMachine& state;
    };
    /// A member's last LevelReport.
    struct Report {
        Level newest_level = Level::kFirst;
        Level first_level = Level::kFirst;
        Lineage lineage;
        Instant heard{};
        bool is_recent = false;
        bool is_resumed = false;
    };

    /// `stored` is the lineage of the log on disk, which the state has not applied yet.
    PeerHistories(const Parts& parts, Lineage stored) : parts_(parts), stored_(std::move(stored)) {}

    /// See LevelReport.
    void set_resumed(bool is_resumed) { is_resumed_ = is_resumed; }
    void on_session(raft::MemberId member) { send(member, own()); }
    /// Returns false if the message is not a LevelReport.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message, Instant now);
    /// The log is about to lose what lies after `position`.
    void on_truncate(std::int64_t position);
    void poll(Instant now) {
        if (now >= due_ || own_history().id() != reported_) {
            renew(now);
        }
    }

    /// The lineage and the history of this member's log. They are valid even before the state has applied the
    /// log.
    [[nodiscard]] Lineage own() const;
    [[nodiscard]] const History& own_history() const;
    /// Returns a HistoryNotice for clients. It is empty at level 1.
    [[nodiscard]] std::vector<std::byte> notice(
        bool has_leader, bool is_superseded, bool is_kept, Instant now) const;

    /// Returns whether to accept messages from `member`. It is false if that member's log belongs to another
    /// history.
    [[nodiscard]] bool hears(raft::MemberId member) const {
        return strangers_.empty() || !strangers_.contains(member);
    }
    /// Returns whether the consensus may take this message.
    [[nodiscard]] bool admits(const raft::Message& message, Instant now) {
        const raft::Term term = std::max(parts_.node.term(), message.term);
        return hears(message.from) && (!is_term_after_cut(parts_.node.terms().last_term(), term) ||
                                          admits_before_branch(message, now));
    }
    /// Returns the member's last report, or null if the member has been silent for a while.
    [[nodiscard]] const Report* report_of(raft::MemberId member) const;
    /// Returns whether an operator has recovered another member from this member's history, without this
    /// member.
    [[nodiscard]] bool is_left_behind() const { return is_left_behind_; }
    /// One line for each member of another history, with the remedy.
    [[nodiscard]] const std::vector<std::string>& differences() const { return differences_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// A branch from `history` that this member cannot follow.
    struct Passed {
        HistoryId history;
        std::int64_t branch = 0;
    };

    [[nodiscard]] bool admits_before_branch(const raft::Message& message, Instant now);
    [[nodiscard]] bool has_applied_all() const;
    [[nodiscard]] std::string difference_text(
        raft::MemberId member, const Lineage& lineage, bool has_majority) const;
    void renew(Instant now);
    void send(raft::MemberId to, const Lineage& lineage);
    void send_to_all();
    void judge(Instant now);
    void end_if_outnumbered(const Lineage& lineage, Instant now);

    const Parts parts_;
    Lineage stored_;
    std::optional<Passed> passed_;
    std::map<raft::MemberId, Report> reports_;
    std::set<raft::MemberId> strangers_;
    std::vector<std::string> differences_;
    bool is_left_behind_ = false;
    bool is_resumed_ = false;
    Instant due_{};
    HistoryId reported_;
    std::optional<Instant> outnumbered_since_;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
