/// Sees all members of a simulated cluster at once and says whether what they do can be right.
///
/// At each turn of a member: its term has one leader; it knows of its votes; it has what it called durable;
/// it has applied nothing beyond its commit; states are equal at equal positions; what it says is committed
/// is of the terms that all others know, and durable on the disks of a quorum of voters; the quorums of
/// successive memberships intersect.
/// threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "tests/sim/cluster_host.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim {

class ClusterOracle {
  public:
    ClusterOracle(Verdict& verdict, const std::vector<std::unique_ptr<ClusterHost>>& hosts, bool is_durable)
        : verdict_(verdict), hosts_(hosts), is_durable_(is_durable) {}

    void look_at(const ClusterHost& host);
    /// All that anybody called committed.
    [[nodiscard]] std::int64_t committed() const { return committed_; }
    [[nodiscard]] std::size_t terms() const { return leaders_.size(); }
    [[nodiscard]] raft::Term newest_term() const { return leaders_.empty() ? 0 : leaders_.rbegin()->first; }

  private:
    struct Seen {
        std::uint64_t hash = 0;
        raft::MemberId by = raft::kNobody;
    };
    struct Leading {
        raft::Term term = 0;
        std::int64_t commit = 0;  ///< when it was first seen to lead in that term
    };

    /// What others go on from, and so has to outlive a member's process.
    struct Promise {
        raft::DiskId disk;
        raft::Term term = 0;        ///< of the newest vote that was counted
        std::int64_t position = 0;  ///< committed and called durable up to here
    };

    [[nodiscard]] Promise& promise(raft::MemberId member, const raft::DiskId& disk);
    void note_votes(const raft::Node& consensus);
    void check_promise(const ClusterHost& host, const raft::Node& consensus);
    void check_terms(const ClusterHost& host, const raft::Node& consensus);
    void check_memberships(const ClusterHost& host, const raft::Node& consensus);
    void check_holders(const ClusterHost& host, std::int64_t committed_before);
    void check_own_term(const ClusterHost& host, const raft::Node& consensus);

    Verdict& verdict_;
    const std::vector<std::unique_ptr<ClusterHost>>& hosts_;
    const bool is_durable_;
    std::map<raft::Term, raft::MemberId> leaders_;
    std::map<std::int64_t, Seen> states_;  // by position
    std::map<raft::MemberId, Leading> leading_;
    std::map<raft::MemberId, Promise> promises_;
    std::map<std::int64_t, raft::Term> terms_;  // of what is committed, by where they begin
    /// All that any log has held, by position.
    std::set<std::pair<std::int64_t, std::vector<raft::Member>>> memberships_;
    std::int64_t committed_ = 0;
};

}  // namespace fulmar::sim
