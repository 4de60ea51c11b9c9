/// Gives all members one verdict (lib/decisions/0143). Each follower tells the leader what only it knows, and
/// the leader tells each follower its cause. Both messages go out with the vitals, and share their packet.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster_member/consensus_links.h"
#include "cluster_member/options.h"
#include "health/verdict.h"
#include "raft/node.h"

namespace fulmar::cluster {

class ViewExchange {
  public:
    /// The fields of a MemberReport.
    struct Report {
        std::int64_t certificate_expiry = 0;
        std::string ports{};
        std::string release{};
        std::vector<std::byte> troubles{};
    };

    /// All three outlive this object.
    ViewExchange(const MemberOptions& options, const raft::Node& node, ConsensusLinks& links)
        : options_(options), node_(node), links_(links) {}

    /// Returns false unless the message is a MemberReport or a LeadersVerdict. A VitalsQuestion is the
    /// occasion to send one of them.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message, Instant now);

    /// `troubles` are those that the leader cannot see.
    void tell_report(std::int64_t certificate_expiry, std::string ports, const health::Troubles& troubles);
    /// Until a new leader has called this, it tells no verdict.
    void tell_cause(const std::optional<health::Cause>& cause, Instant now);

    /// Returns a member's last report, even if it is silent now. It is empty if there has been none.
    [[nodiscard]] Report report_of(raft::MemberId member) const;
    /// Returns the troubles that the followers have reported lately.
    [[nodiscard]] health::Troubles followers_troubles(Instant now) const;
    /// Returns nothing unless the present leader has told its verdict lately. Only the cause is known.
    [[nodiscard]] std::optional<health::Verdict> leaders_verdict(Instant now) const;

  private:
    struct HeardReport {
        Report report;
        Instant at;
    };
    /// The label is empty without a cause.
    struct TermsCause {
        raft::Term term = -1;
        std::string label{};
        Instant since{};
    };

    void send_to(raft::MemberId member, Instant now);
    [[nodiscard]] bool is_recent(Instant heard, Instant now) const;

    const MemberOptions& options_;
    const raft::Node& node_;
    ConsensusLinks& links_;
    Report own_;
    std::map<raft::MemberId, HeardReport> reports_;
    TermsCause own_cause_;
    TermsCause leaders_cause_;
    Instant leaders_cause_at_;
};

}  // namespace fulmar::cluster
