/// Stops a cluster whose place another one has taken (lib/decisions/0075). That other cluster was recovered
/// from this one, or was there before this one was founded. A restored cluster supersedes none.
///
/// The leader suspends the cluster, and notes the reason in the membership. An operator's `resume` overrides
/// it for good. A member that learns of it without a leader ends instead.
/// threads: the member's.  errors: error(), which stays.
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
    /// All of these outlive it.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        const StateMachine& state;
        ConsensusLinks& links;
        FormerMembers& former;
        const PeerHistories& histories;
        const Founding& founding;
        MembershipSteps& steps;
        LogAppender& log;
    };
    explicit Supersession(const Parts& parts) : parts_(parts) {}

    void poll(Instant now, bool is_serving);
    /// Returns false if the message is no RivalHeard.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    [[nodiscard]] bool is_superseded() const { return branch_.has_value(); }
    /// Whether an operator has kept this cluster although it was superseded.
    [[nodiscard]] bool is_kept() const { return noted(Note::kResumed).has_value(); }
    /// See MemberHealth::superseded_at.
    [[nodiscard]] std::optional<std::int64_t> branch() const { return branch_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    /// The membership keeps a note as the name of a disk that was given up, so that every build carries it
    /// along.
    enum class Note : std::uint64_t { kSuspended = 0x5375'7370'656e'6421, kResumed = 0x5265'7375'6d65'6421 };
    /// These stand for a branch's position where there is none.
    static constexpr std::int64_t kFoundedSecond = -1;
    static constexpr std::int64_t kAtFirstLevel = 0;

    [[nodiscard]] raft::DiskId name_of(Note note, std::int64_t branch) const;
    /// Returns the branch of such a note.
    [[nodiscard]] std::optional<std::int64_t> noted(Note note) const;
    /// Returns the branch at which this member was recovered without this cluster.
    [[nodiscard]] std::optional<std::int64_t> recovery_of(raft::MemberId member) const;
    /// Returns the branch of a cluster that is heard now, and that no note names.
    [[nodiscard]] std::optional<std::int64_t> find_rival(Instant now) const;
    void suspend(std::int64_t branch);
    void note_resumption(std::int64_t branch);
    [[nodiscard]] bool may_be_trial(raft::MemberId member) const;
    void on_given_up(raft::MemberId by, Instant now);
    void end_if_outlasted(raft::MemberId by);
    void end(raft::MemberId by);

    const Parts parts_;
    std::optional<std::int64_t> branch_;
    std::optional<std::int64_t> reported_;  // by a follower
    Instant report_at_{};
    bool had_leader_ = false;
    std::optional<raft::MemberId> twin_;  // It and this member have given each other up.
    Instant twin_ends_by_{};
    raft::Term suspended_in_ = -1;    // the last order to suspend: its term
    std::int64_t suspended_end_ = 0;  // and where it ends in the log
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
