#include "sequencer/retention/log_limits.h"

#include <functional>
#include <vector>

#include "base/assert.h"

namespace fulmar::sequencer {
namespace {

/// A disk holds more than the limit: the readers' allowance, and the log back to a member's snapshot. At the
/// reserve the limit is halved again, so that the next purge is sure to make room.
std::int64_t limit_of(const MemberRoom& room) {
    const std::int64_t by_disk = room.disk / 3 * (room.is_at_reserve ? 1 : 2);
    return std::min({room.log_max, by_disk, INT64_MAX / 2});
}

}  // namespace

LogLimits limits_of(std::span<const MemberRoom> rooms, std::size_t quorum, std::int64_t segment_length) {
    FULMAR_ASSERT(!rooms.empty() && quorum > 0, "a member knows its own room");
    std::vector<MemberRoom> by_size(rooms.begin(), rooms.end());
    std::ranges::stable_sort(by_size, std::greater<>(), limit_of);
    const std::size_t counted = std::min(quorum, rooms.size());
    const MemberRoom& own = rooms.front();
    const MemberRoom& tightest = limit_of(own) <= limit_of(by_size[counted - 1]) ? own : by_size[counted - 1];

    LogLimits limits{.claims = std::max(limit_of(tightest), segment_length),
        .history = std::max(limit_of(by_size.back()), segment_length)};
    if (limits.claims < std::min(tightest.log_max, INT64_MAX / 2)) {
        limits.limited_by = tightest.member;
    }
    if (const auto spent = std::ranges::find(rooms, true, &MemberRoom::is_at_reserve); spent != rooms.end()) {
        const auto with_room = std::ranges::count(rooms, false, &MemberRoom::is_at_reserve);
        limits.at_reserve = spent->member;
        limits.holds_gateways = own.is_at_reserve || static_cast<std::size_t>(with_room) < counted;
    }
    return limits;
}

}  // namespace fulmar::sequencer
