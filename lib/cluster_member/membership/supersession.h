/// If another cluster has replaced this one, this class stops the replaced cluster, so that only one of the
/// two serves clients (lib/decisions/0075). A cluster counts as replaced in three cases:
///
/// - Both clusters were recovered from one history. They are rivals, and both suspend themselves.
/// - An operator has recovered the other cluster from this one, while this one's members were unreachable.
/// - This cluster was founded by mistake, with a member that still belongs to an older cluster.
///
/// The leader then suspends this cluster, until an operator runs `resume`. If there is no leader, the member
/// exits instead. A copy that was restored from a backup never stops the original cluster, because the
/// restore may be only a test.
/// threads: the member's thread.
/// errors: error() is permanent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster_member/membership/former_members.h"
#include "cluster_member/membership/founding.h"
#include "cluster_member/membership_steps.h"

namespace fulmar::cluster {

class Supersession {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        const StateMachine& state;
        ConsensusLinks& links;
        FormerMembers& former;
        PeerHistories& histories;
        const Founding& founding;
        MembershipSteps& steps;
        LogAppender& log;
    };
    explicit Supersession(const Parts& parts) : parts_(parts) {}

    void poll(Instant now, bool is_serving);
    /// Returns false if the message is not a RivalHeard.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    /// Takes the result of DenialNotices::exchange().
    void on_denied(std::optional<std::int64_t> branch) {
        denied_at_ = branch;
        denied_in_ = parts_.histories.own_history().id();
    }

    [[nodiscard]] bool is_superseded() const { return branch_.has_value(); }
    /// Whether an operator has kept this cluster although it was superseded.
    [[nodiscard]] bool is_kept() const { return noted(Note::kResumed).has_value(); }
    /// See MemberHealth::superseded_at.
    [[nodiscard]] std::int64_t branch() const;
    /// Whether the other cluster is a rival. One that was recovered from this one has branched later.
    [[nodiscard]] bool has_rival() const;
    /// errors: an operator has resumed a rival already, and that one runs.
    [[nodiscard]] Status check_resumable() const;
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// A note is stored in the membership as the id of a given-up disk, so that older builds preserve it too.
    enum class Note : std::uint64_t { kSuspended = 0x5375'7370'656e'6421, kResumed = 0x5265'7375'6d65'6421 };
    /// Special values in place of a branch's position, for rival clusters that have no such branch.
    static constexpr std::int64_t kFoundedSecond = -1;
    static constexpr std::int64_t kAtFirstLevel = 0;
    /// A position is a multiple of this. Rivals that were both resumed suspend themselves again, and the
    /// remainder tells those notes apart.
    static constexpr std::int64_t kRoundsMax = 32;

    [[nodiscard]] raft::DiskId name_of(Note note, std::int64_t branch) const;
    /// Returns the branch position that a note of this kind records, if the membership has such a note.
    [[nodiscard]] std::optional<std::int64_t> noted(Note note) const;
    /// Returns the branch position at which `member` was recovered without this cluster, if it was.
    [[nodiscard]] std::optional<std::int64_t> recovery_of(raft::MemberId member) const;
    /// Returns the position at which the cluster of `member` has parted from this one, if it is a rival.
    [[nodiscard]] std::optional<std::int64_t> rivalry_with(raft::MemberId member) const;
    /// Returns the branch position of a rival cluster that is active now, and that no note records yet.
    [[nodiscard]] std::optional<std::int64_t> find_rival(Instant now) const;
    void suspend(std::int64_t branch);
    void note_resumption(std::int64_t branch);
    [[nodiscard]] bool may_be_trial(raft::MemberId member) const;
    void on_given_up(raft::MemberId by, Instant now);
    void end_if_outlasted(raft::MemberId by);
    void end(raft::MemberId by);

    const Parts parts_;
    std::optional<std::int64_t> branch_;
    std::optional<std::int64_t> reported_;  // the rival's branch position, as a follower has reported it
    std::optional<std::int64_t> denied_at_;
    HistoryId denied_in_;  // A member that catches up only passes through that history.
    Instant report_at_{};
    bool had_leader_ = false;
    std::optional<raft::MemberId> twin_;  // a member that has given up this one's disk, and vice versa
    Instant twin_ends_by_{};
    raft::Term suspended_in_ = -1;    // the term of the last suspension that this member has appended
    std::int64_t suspended_end_ = 0;  // the log position after that suspension
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
