/// Finds the troubles that a single counter of a driver shows: those of layout/path_counters.h, a port's
/// address and neighbours, a shared core, a CPU quota, and a failed reload. `top` and the status of a member
/// on that driver use it.
/// threads: pure functions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "health/space_trouble.h"
#include "health/trouble.h"
#include "layout/path_counters.h"
#include "layout/placement.h"
#include "layout/port_counters.h"
#include "layout/raw_counters.h"
#include "layout/shortage_counters.h"

namespace fulmar::health {

/// The type of a counter that is 1 while a member or an archive could not read its configuration again.
inline constexpr std::int32_t kReloadFailedType = 7408;
/// The type of a counter that is 1 if none of a member's ports reaches some other member.
inline constexpr std::int32_t kNoRouterType = 7571;
/// The type of a counter with the bytes that a member's log will need in shared memory, if there were fewer
/// at its start.
inline constexpr std::int32_t kRoomTooSmallType = 7578;

[[nodiscard]] constexpr bool is_path_counter(std::int32_t type) {
    using namespace layout::counter_type;
    return type == kWindowLimit || type == kLongPacketsLost || type == kSteadyLoss ||
           type == kPortAddressConflict || type == kReloadFailedType || type == kPeerLacksSpace ||
           type == kNoRouterType || type == kPortArpUnanswered || type == kPlacement ||
           type == kForeignPort || type == kRawOverrunPort || type == kRawDroppedPort ||
           type == kRawMissedPort || type == kRawDamagedPort || type == kThrottled ||
           type == kRoomTooSmallType;
}

/// Returns nothing for a counter that is fine, or of another type.
[[nodiscard]] inline std::optional<Trouble> path_trouble(
    std::int32_t type, std::int64_t value, std::string_view label = {}) {
    constexpr std::int64_t kAdvisedMin = std::int64_t{4} << 20;
    if (value > 0 && type == layout::counter_type::kWindowLimit) {
        const std::int64_t wanted = 2 * std::clamp<std::int64_t>(value, kAdvisedMin / 2, INT32_MAX / 2);
        return Trouble{Kind::kWindowLimited}.with("size", value).with("wanted", wanted);
    }
    if (value > 0 && type == layout::counter_type::kLongPacketsLost) {
        return Trouble{Kind::kPacketsTooLong}.with("mtu", value);
    }
    if (value > 0 && type == layout::counter_type::kSteadyLoss) {
        return Trouble{Kind::kLossyPath}.with("percent", value);
    }
    if (value > 0 && type == layout::counter_type::kThrottled) {
        return Trouble{Kind::kThrottled}.with("percent", value);
    }
    for (const auto& [of, kind] : {std::pair{layout::counter_type::kForeignPort, Kind::kForeignDatagrams},
             {layout::counter_type::kRawOverrunPort, Kind::kRawOverrun},
             {layout::counter_type::kRawDroppedPort, Kind::kRawDropped},
             {layout::counter_type::kRawMissedPort, Kind::kRawMissed},
             {layout::counter_type::kRawDamagedPort, Kind::kRawDamaged}}) {
        if (value > 0 && type == of) {
            return Trouble{kind}.with("port", value);
        }
    }
    if (value > 0 && type == layout::counter_type::kPortAddressConflict) {
        return Trouble{Kind::kAddressConflict}.when("silent", value > 1);
    }
    if (value > 0 && type == layout::counter_type::kPeerLacksSpace) {
        return Trouble{Kind::kPeerLacksSpace}.with("reason", label);
    }
    if (value > 0 && type == kRoomTooSmallType) {
        return space_trouble(value, label, "").when("small", true);
    }
    if (value > 0 && type == kReloadFailedType) {
        return Trouble{Kind::kReloadFailed};
    }
    if (value > 0 && (type == kNoRouterType || type == layout::counter_type::kPortArpUnanswered)) {
        return Trouble{type == kNoRouterType ? Kind::kNoRouter : Kind::kArpUnanswered}.when(
            "router", value > 1);
    }
    if (const auto placed =
            type == layout::counter_type::kPlacement ? layout::Placement::decode(value) : std::nullopt;
        placed && placed->spins && placed->shares_core) {
        return Trouble{Kind::kCoreShared}
            .with("cpu", placed->cpu)
            .with("party", label.substr(std::min(label.size(), layout::kPlacementLabel.size())));
    }
    return std::nullopt;
}

}  // namespace fulmar::health
