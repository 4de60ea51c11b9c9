/// A recovery gives up the disks of the missing members (raft/given_up_disks.h). If a member returns with
/// such a disk, this class refuses it. The class also notices when the others refuse this member.
///
/// Each member sends its disk's id when a session begins. So a returning member is refused before it asks for
/// a vote, and all its messages are ignored. supersession.h decides what the refused member does.
/// threads: the member's thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "cluster/recovery_schema.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/options.h"
#include "raft/node.h"

namespace fulmar::cluster {

class FormerMembers {
  public:
    FormerMembers(const MemberOptions& options, const raft::Node& node, ConsensusLinks& links)
        : options_(options), node_(node), links_(links) {}

    /// A session with `member` has begun. Sends it the id of this member's disk.
    void on_session(raft::MemberId member);
    /// Returns false if the message is not one of RecoveryMessages.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    /// Returns whether to accept messages from a member that has this disk. A refused member is sent a
    /// DiskGivenUp.
    [[nodiscard]] bool hears(raft::MemberId member, const raft::DiskId& disk);
    /// Returns whether to accept messages from a member, judged by the last disk that it has named.
    [[nodiscard]] bool hears(raft::MemberId member) const { return !refused_.contains(member); }

    /// Returns the disk that a member has named last.
    [[nodiscard]] std::optional<raft::DiskId> disk_of(raft::MemberId member) const {
        const auto found = disks_.find(member);
        return found == disks_.end() ? std::nullopt : std::optional(found->second);
    }

    /// Whether `member` has reported that this member's disk was given up.
    [[nodiscard]] bool is_refused_by(raft::MemberId member) const { return refused_by_.contains(member); }
    /// Returns a member that has refused this member's disk since the last call, if any.
    [[nodiscard]] std::optional<raft::MemberId> take_refusal() {
        return std::exchange(refusal_, std::nullopt);
    }

  private:
    void on(raft::MemberId from, const sbe::Decoder<OwnDisk>& own);
    void on(raft::MemberId from, const sbe::Decoder<DiskGivenUp>& given_up);

    const MemberOptions& options_;
    const raft::Node& node_;
    ConsensusLinks& links_;
    std::map<raft::MemberId, raft::DiskId> refused_;
    std::map<raft::MemberId, raft::DiskId> disks_;
    std::set<raft::MemberId> refused_by_;
    std::optional<raft::MemberId> refusal_;
};

}  // namespace fulmar::cluster
