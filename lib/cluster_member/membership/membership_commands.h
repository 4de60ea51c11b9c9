/// Checks the operators' commands that change the members, and logs each as a MemberRecord. MembershipSteps
/// then changes the membership to match the records, even if the leader changes meanwhile.
/// threads: the member's thread, while it leads and serves.
/// errors: one line that says why the command is refused; kResourceTemporarilyUnavailable if the same command
/// may succeed in a moment.
#pragma once

#include "cluster_member/health/member_comparison.h"
#include "cluster_member/membership/address_book.h"
#include "cluster_member/membership/former_members.h"
#include "cluster_member/membership/level_steps.h"
#include "cluster_member/membership/peer_histories.h"
#include "cluster_member/membership_steps.h"

namespace fulmar::cluster {

class MembershipCommands {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        const raft::Node& node;
        const StateMachine& state;
        const MemberHealth& health;
        const FormerMembers& former;
        const PeerHistories& histories;
        const LevelSteps& levels;
        const MemberComparison& comparison;
        AddressBook& book;
        MembershipSteps& steps;
    };
    explicit MembershipCommands(const Parts& parts) : parts_(parts) {}

    /// Adds a learner. Nothing is logged until the new member has answered at `address`, so the first call
    /// only starts to contact it, and must be repeated.
    [[nodiscard]] Status add(
        raft::MemberId member, std::string_view address, std::string_view ingress, Instant now);
    [[nodiscard]] Status promote(raft::MemberId member);
    /// Demotes or removes a member. `layer` may be null.
    [[nodiscard]] Status dismiss(raft::MemberId member, MemberRole role, const Layer* layer);
    [[nodiscard]] Status replace(raft::MemberId member);

  private:
    [[nodiscard]] Status check_listed(raft::MemberId member) const;
    [[nodiscard]] Status check_place(const MemberRecord& record) const;
    [[nodiscard]] Status check_repetition(const MemberRecord& record) const;
    [[nodiscard]] Status check_reuse(const MemberRecord& record) const;
    [[nodiscard]] Status check_ingress(const MemberRecord& record) const;
    [[nodiscard]] Status check_fit(const MemberRecord& record) const;
    /// Returns the member's last record with an address, or null.
    [[nodiscard]] const MemberRecord* record_of(raft::MemberId member) const;
    [[nodiscard]] Result<raft::DiskId> hear(const MemberRecord& record, Instant now);
    [[nodiscard]] Status log_role(raft::MemberId member, MemberRole role);

    const Parts parts_;
};

}  // namespace fulmar::cluster
