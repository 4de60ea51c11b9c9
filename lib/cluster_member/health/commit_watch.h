/// Detects a stalled leader, which has work waiting but commits none, and says when it should transfer the
/// leadership (lib/decisions/0125).
/// threads: one owner.
#pragma once

#include <cstdint>

#include "health/member_health.h"

namespace fulmar::cluster {

class CommitWatch {
  public:
    static constexpr Duration kStallAfter = seconds(5);
    /// The extra second lets the others hear of the stall, so that they do not repeat the transfer at once.
    static constexpr Duration kPassAfter = kStallAfter + seconds(1);
    static constexpr Duration kPassInterval = seconds(60);

    /// The state of a leader's log.  units: positions
    struct Work {
        bool is_serving = false;
        bool is_apart = false;        ///< See MemberComparison::is_apart().
        bool is_held = false;         ///< The leader itself appends nothing.
        bool is_unconnected = false;  ///< Its stream lacks the receivers that a commit needs.
        bool is_full = false;         ///< Its stream is back-pressured.
        std::int64_t appended = 0;
        std::int64_t stored = 0;  ///< as durably as the setting `durability` requires
        std::int64_t commit = 0;
        std::int64_t applied = 0;
    };

    /// One of these three is called every few milliseconds.
    void lead(raft::Term term, const Work& work, Instant now);
    void follow(raft::Term term, bool is_leader_stalled, Instant now);
    void await_leader(raft::Term term, Instant now);

    [[nodiscard]] Stall stall() const { return stall_; }
    /// Returns whether this leader cannot replicate its log, and no other leader was tried lately.
    [[nodiscard]] bool should_pass_lead(Instant now) const;
    void on_passing(Instant now) { pass_at_ = now + kPassInterval; }

  private:
    /// Returns the time that has passed since the previous call.
    Duration begin_look(raft::Term term, Instant now);

    Stall stall_ = Stall::kNone;
    raft::Term term_ = 0;
    std::int64_t applied_ = 0;
    Duration waited_{};  // how long this leader's work has waited in this term
    Instant looked_at_{};
    Instant pass_at_{};
};

}  // namespace fulmar::cluster
