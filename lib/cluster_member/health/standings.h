/// Works out each member's Standing (voter, catching up, unreachable and so on), and how many more voters may
/// fail before the cluster stops.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <optional>

#include "health/member_health.h"
#include "raft/membership.h"

namespace fulmar::cluster {

/// Finds out whether this member keeps up with its leader.
class CatchingUp {
  public:
    /// A member keeps up if it has each entry within this time after the leader committed it.
    static constexpr Duration kLagMax = seconds(1);

    struct Positions {
        /// The leader's commit position. It is 0 if no leader is known, or the log lacks the leader's term.
        std::int64_t leader_commit = 0;
        std::int64_t commit = 0;  ///< of this member's log
        std::int64_t applied = 0;
    };
    /// A member has to apply the log once after its start. After that its log alone counts, because the
    /// state stands still during each snapshot.
    void look(const Positions& positions, Instant now);
    [[nodiscard]] bool is_caught_up() const { return is_caught_up_; }

  private:
    std::int64_t mark_ = 0;  // the leader's commit position at marked_; 0: none
    Instant marked_{};
    bool has_applied_ = false;
    bool is_caught_up_ = false;
};

/// Detects a lasting lag. A short lag is normal, since some of the log is always in transit.
class LastingLag {
  public:
    /// Returns how far `position` is behind `commit`, or 0 while it follows within CatchingUp::kLagMax.
    [[nodiscard]] std::int64_t look(std::int64_t position, std::int64_t commit, Instant now);

  private:
    std::int64_t mark_ = 0;  // the commit position at marked_; 0: nothing was lacking
    Instant marked_{};
    bool is_late_ = false;
};

/// What this member knows about one member, which may be itself.
struct MemberFacts {
    raft::MemberId id = raft::kNobody;
    bool answers = true;
    std::optional<raft::DiskId> disk;
    /// The standing that the member reports. Another member may know more, or may know it sooner.
    Standing told = Standing::kVoter;
    bool stays_learner = false;
};
[[nodiscard]] Standing standing_of(const MemberFacts& facts, const raft::Membership& membership);

/// Sets voters, failures_bearable, needs_recovery and is_in_memory from the standings in `health`.
void count_failures(MemberHealth& health, raft::MemberId own, const raft::Membership& membership,
    raft::Durability durability);

}  // namespace fulmar::cluster
