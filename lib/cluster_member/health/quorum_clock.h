/// Compares the wall clocks of a cluster's members, and finds the time that a majority has reached.
///
/// Each wall clock is kept as its offset from this member's monotonic clock. A step of one clock therefore
/// changes no other clock's offset.
/// threads: one owner.  units: ns
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "fulmar/time.h"
#include "raft/membership.h"

namespace fulmar::cluster {

class QuorumClock {
  public:
    /// This member's own clock is used if it is this close to the quorum's time.
    static constexpr Duration kTolerance = milliseconds(1);
    /// A clock that has not been read for this long does not count.
    static constexpr Duration kReadingLife = seconds(2);

    explicit QuorumClock(raft::MemberId own) : own_(own) {}

    /// A member's wall clock showed `wall_ns` at some instant between `begin` and `end`. A reading that
    /// cannot be true is ignored.
    void on_reading(raft::MemberId member, Instant begin, Instant end, std::int64_t wall_ns);

    struct Verdict {
        /// The time since 1970 is the monotonic clock plus this. It is empty if too few clocks are known.
        std::optional<std::int64_t> offset;
        /// Other clocks are far from this member's, and no quorum is near it.
        bool is_own_wrong = false;
    };
    /// The quorum's time is the latest time that a majority of the voters' clocks has reached.
    [[nodiscard]] Verdict judge(const raft::Membership& membership, Instant now) const;

    /// Returns a member's clock minus this member's, if both are known.
    [[nodiscard]] std::optional<Duration> difference(raft::MemberId member, Instant now) const;
    /// Returns the offset of this member's own clock, or 0 before its first reading.
    [[nodiscard]] std::int64_t own_offset() const;

  private:
    struct Clock {
        std::int64_t offset = 0;
        std::int64_t error = 0;  // of the offset, at `measured`
        Instant measured{};
        Instant heard{};

        [[nodiscard]] std::int64_t error_at(Instant now) const;
    };
    [[nodiscard]] const Clock* find(raft::MemberId member, Instant now) const;

    raft::MemberId own_;
    std::map<raft::MemberId, Clock> clocks_;
};

}  // namespace fulmar::cluster
