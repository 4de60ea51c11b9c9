/// Computes how much log the members may keep, from the setting `log-max` and the room on their disks. There
/// are two limits:
///
/// - For retention claims, the limit depends on the disks of the leader and of a quorum. So one member with a
///   full disk neither stops the gateways nor costs an application its log.
/// - For log that only the setting `retention` keeps, the limit depends on the smallest disk.
/// threads: pure functions.
/// units: bytes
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
    std::int64_t disk = INT64_MAX;  ///< how much log the member's disk can hold besides the reserve
    bool is_at_reserve = false;     ///< The disk has no free space left but its reserve.
};

struct LogLimits {
    /// The leader asks an application for a snapshot after this much log at the latest.
    static constexpr std::int64_t kSnapshotIntervalMax = std::int64_t{512} << 20;

    std::int64_t claims = INT64_MAX / 2;         ///< the most log that claims may keep
    std::int64_t history = INT64_MAX / 2;        ///< the most log that `retention` may keep; at most `claims`
    std::optional<raft::MemberId> limited_by{};  ///< the member whose disk sets `claims`
    std::optional<raft::MemberId> at_reserve{};  ///< a member whose disk has only its reserve left
    /// Gateways must wait: the leader is at its reserve, or no quorum has room.
    bool holds_gateways = false;

    /// The most log that a running replica may keep, which is a little more than a claim. Otherwise a replica
    /// that starts at the oldest index of a full log would lose that log at once.
    [[nodiscard]] std::int64_t readers() const { return claims + claims / 4; }
    [[nodiscard]] std::int64_t members_interval() const { return claims / 4; }
    [[nodiscard]] std::int64_t applications_interval() const {
        return std::min(claims / 4, kSnapshotIntervalMax);
    }
};

/// Computes the limits. No limit is below one segment, because only whole segments are removed.
/// rooms: this member's first, and then those of the voters that it is in contact with.
[[nodiscard]] LogLimits limits_of(
    std::span<const MemberRoom> rooms, std::size_t quorum, std::int64_t segment_length);

}  // namespace fulmar::sequencer
