/// Shortens a fail-over. A leader names the follower that starts an election first if the leader fails. A
/// member that is likely to lead soon creates a leader's streams in advance, so that they are ready when it
/// is elected. It sends nothing on them until it leads, and drops them if no election follows.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "cluster/session_table.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/health/member_comparison.h"
#include "cluster_member/log_publisher.h"
#include "health/member_health.h"
#include "raft/node.h"

namespace fulmar::cluster {

class Succession {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        raft::Node& node;
        ConsensusLinks& links;
        const MemberComparison& comparison;
        const MemberHealth& health;
        LogPublisher& publisher;
        const SessionTable& open_sessions;
        ClientSessions& sessions;
    };
    explicit Succession(const Parts& parts) : parts_(parts) {}

    /// Call this after the consensus's tick. It needs no timer of its own beyond raft::Node::next_due().
    void poll(Instant now);
    /// Returns false if the message is neither a valid SuccessorNamed nor a valid SilentClients.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);

    /// Returns the latest successor, which this member or its leader has named.
    [[nodiscard]] raft::MemberId successor() const { return successor_; }

  private:
    void name_successor(Instant now);
    void tell_silences(Instant now);
    [[nodiscard]] bool on_silences(const Direction& way, std::span<const std::byte> message);
    [[nodiscard]] bool is_fit(raft::MemberId member) const;
    void prepare(raft::Term term, Instant now);

    const Parts parts_;

    raft::MemberId successor_ = raft::kNobody;
    raft::Term led_ = 0;  // the last term in which this member has named a successor
    Instant name_at_{};
    Instant tell_at_{};
    std::int64_t mark_ = 0;  // the commit position when a successor was last named

    Instant prepare_at_{};
    bool has_made_log_ = false;  // A log stream was prepared during the leader's present silence.
    Instant make_log_at_{};
    std::optional<Instant> drop_at_;  // set while streams are prepared
};

}  // namespace fulmar::cluster
