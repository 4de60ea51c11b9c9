/// Transfers the leadership to another member when this one should not lead any more. A leader does so if it
/// is shutting down, if it cannot replicate, if clients cannot reach it, if its state differs from a
/// quorum's, or if an operator demotes or removes it.
/// threads: the member's thread.
#pragma once

#include <optional>

#include "cluster/member_record.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/health/member_comparison.h"
#include "health/member_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class LeaderTransfer {
  public:
    /// All of these outlive this object.
    LeaderTransfer(const MemberOptions& options, raft::Node& node, const ConsensusLinks& links,
        const MemberComparison& comparison, const MemberHealth& health)
        : options_(options), node_(node), links_(links), comparison_(comparison), health_(health) {}

    /// If the leader differs from a quorum (MemberComparison), it asks a member of that quorum to lead. Each
    /// attempt asks the next member, because a member may be down.
    void if_apart();
    /// If clients cannot reach the leader, it asks a healthy voter that they can reach to lead
    /// (lib/decisions/0085). It does the same if its container hangs.
    void if_cut_off(const MemberRecords& member_records, Instant now);

    /// A leader that cannot replicate asks the next voter to lead (lib/decisions/0125). Returns false if no
    /// other leader could commit either.
    [[nodiscard]] bool give_up(const MemberRecords& member_records);
    /// Steps down if the voter that give_up() asked has not taken over in time, for example because it cannot
    /// get the end of the log.
    void finish_giving_up();

    /// Asks the voter with the longest log to lead, if possible one that clients can reach. The log takes no
    /// entries during an attempt, so a failed one is followed by a pause. Returns whether an attempt is in
    /// progress.
    bool to_another(const MemberRecords& member_records, Instant now);

    /// Begins the member's shutdown. A successor gets two election timeouts to take over.
    void begin_leaving(Instant now);
    [[nodiscard]] bool is_leaving() const { return leave_by_.has_value(); }
    /// After begin_leaving(), returns true exactly once: when the member no longer leads, or the time is up.
    [[nodiscard]] bool leaves_now(Instant now);
    [[nodiscard]] bool has_left() const { return has_left_; }

  private:
    [[nodiscard]] raft::MemberId best_other(const MemberRecords& member_records) const;
    [[nodiscard]] bool can_serve(raft::MemberId member) const;
    [[nodiscard]] bool is_connected_peer(raft::MemberId member) const {
        return member != options_.id && links_.is_connected(member);
    }

    const MemberOptions& options_;
    raft::Node& node_;
    const ConsensusLinks& links_;
    const MemberComparison& comparison_;
    const MemberHealth& health_;
    // Since when clients could reach another voter, but not this leader.
    Instant cut_off_since_ = Instant::never();
    raft::MemberId asked_last_ = raft::kNobody;
    std::optional<raft::Term> given_up_;
    std::optional<Instant> leave_by_;
    raft::Term asked_in_ = -1;  // The pause until ask_at_ ends with this term.
    Instant ask_at_{};
    bool has_left_ = false;
};

}  // namespace fulmar::cluster
