/// How much log a sequencer may keep, given `log-max` and the members' disks.
///
/// One follower with a full disk must neither stop the gateways nor cost anybody a claim. So claims are
/// limited by the leader and a quorum, and only the log beyond claims is limited by every member.
/// threads: pure functions.  units: bytes
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "raft/types.h"

namespace fulmar::sequencer {

struct MemberRoom {
    raft::MemberId member = raft::kNobody;
    std::int64_t log_max = 0;
    std::int64_t disk = INT64_MAX;  ///< the log that its disk can hold besides the reserve
    bool is_at_reserve = false;     ///< Only the reserve is free.
};

struct LogLimits {
    /// The leader asks an application for a snapshot after this much log at the latest.
    static constexpr std::int64_t kSnapshotIntervalMax = std::int64_t{512} << 20;

    std::int64_t claims = INT64_MAX / 2;         ///< what claims may hold
    std::int64_t history = INT64_MAX / 2;        ///< what `retention` may hold; never more than `claims`
    std::optional<raft::MemberId> limited_by{};  ///< the member whose disk sets `claims`
    std::optional<raft::MemberId> at_reserve{};  ///< a member that has only its reserve left
    bool holds_gateways = false;                 ///< That member leads, or no quorum has more.

    /// A running replica may hold a little more than a claim. Otherwise one that starts at the oldest index
    /// of a full log would lose that log at once.
    [[nodiscard]] std::int64_t readers() const { return claims + claims / 4; }
    [[nodiscard]] std::int64_t members_interval() const { return claims / 4; }
    [[nodiscard]] std::int64_t applications_interval() const {
        return std::min(claims / 4, kSnapshotIntervalMax);
    }
};

/// rooms: this member's, and then those of the voters that it hears. No limit is below one segment, because
/// only whole segments are removed.
[[nodiscard]] LogLimits limits_of(
    std::span<const MemberRoom> rooms, std::size_t quorum, std::int64_t segment_length);

}  // namespace fulmar::sequencer
