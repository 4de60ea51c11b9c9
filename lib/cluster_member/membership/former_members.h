/// Keeps out members that come back with a disk that was given up (raft/given_up_disks.h), and learns
/// whether this one is such a member.
///
/// Members say their disks when a session begins, so that one that comes back is refused before it asks for a
/// vote. What it says counts for nothing. Supersession decides what becomes of a member that is refused.
///
/// threads: the member's.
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

    /// A session to this member has begun.
    void on_session(raft::MemberId member);
    /// False: no message of RecoveryMessages.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    /// Whether what a member says counts, which speaks with this disk. Who is refused is told so.
    [[nodiscard]] bool hears(raft::MemberId member, const raft::DiskId& disk);
    /// Likewise, by the disk that it had last.
    [[nodiscard]] bool hears(raft::MemberId member) const { return !refused_.contains(member); }

    /// Returns the disk that a member named when its last session began. The release d41944b names none.
    [[nodiscard]] std::optional<raft::DiskId> disk_of(raft::MemberId member) const {
        const auto found = disks_.find(member);
        return found == disks_.end() ? std::nullopt : std::optional(found->second);
    }

    /// Whether that member has said that this one's disk was given up.
    [[nodiscard]] bool is_refused_by(raft::MemberId member) const { return refused_by_.contains(member); }
    /// Returns a member that has said so since the last call.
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
