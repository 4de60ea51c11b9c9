/// Passes the leadership to another member when this one shuts down, differs from a quorum, is cut off from
/// its clients, cannot replicate, or is in the way of a change of members.
/// threads: the member's.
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

    /// A leader that differs from a quorum asks one of that quorum to lead. It asks the next one each time,
    /// because a member may be silent.
    void if_apart();
    /// A leader that clients cannot reach asks a sound voter that they can to lead (lib/decisions/0085).
    void if_cut_off(const MemberRecords& member_records, Instant now);

    /// A leader that cannot replicate asks the next voter to lead (lib/decisions/0125). Returns false if no
    /// other leader could commit either.
    [[nodiscard]] bool give_up(const MemberRecords& member_records);
    /// Steps down if that voter has not taken over in time, as when it cannot get the end of the log.
    void finish_giving_up();

    /// Asks the voter with the longest log to lead, if possible one that clients reach. The log stands still
    /// meanwhile, so a failed attempt is followed by a pause. Returns whether an attempt is under way.
    bool to_another(const MemberRecords& member_records, Instant now);

    /// The member shuts down. A successor gets two election timeouts to take over.
    void begin_leaving(Instant now);
    [[nodiscard]] bool is_leaving() const { return leave_by_.has_value(); }
    /// Returns true once: when the member leads no longer, or the time is up.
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
    Instant cut_off_since_ = Instant::never();  // while another member could serve
    raft::MemberId asked_last_ = raft::kNobody;
    std::optional<raft::Term> given_up_;
    std::optional<Instant> leave_by_;
    Instant ask_at_{};
    bool has_left_ = false;
};

}  // namespace fulmar::cluster
