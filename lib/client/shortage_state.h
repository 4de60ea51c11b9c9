/// What a driver's counters say of its shortages (layout/shortage_counters.h).
/// threads: any.
#pragma once

#include <cstdint>
#include <string>

#include "base/units.h"
#include "fulmar/counters_reader.h"
#include "layout/shortage_counters.h"

namespace fulmar::client {

/// Returns kNullCounterId, whose value reads as 0, if the driver has no such counter.
[[nodiscard]] inline std::int32_t find_shortage(const CountersReader& counters, std::int32_t type) {
    // A driver makes these counters before those of its clients, which may be many thousands.
    for (std::int32_t id = 0;
         counters.is_allocated(id) && counters.type_id(id) != layout::counter_type::kClientHeartbeat; ++id) {
        if (counters.type_id(id) == type) {
            return id;
        }
    }
    return kNullCounterId;
}

/// Says where the driver has lately lacked space, how much, and what helps. It is empty if it has not.
[[nodiscard]] inline std::string own_lack_of_space(const CountersReader& counters) {
    const std::int32_t id = find_shortage(counters, layout::counter_type::kSpaceLacking);
    const std::int64_t length = counters.value(id);
    if (length <= 0) {
        return {};
    }
    return "the media driver on this machine has no space for a stream's buffer of " +
           base::size_text(length) + " in " + std::string(layout::directory_in_label(counters.label(id))) +
           ": " + std::string(layout::kSpaceRemedy);
}

/// The same for another driver, to which this one sends.
[[nodiscard]] inline std::string peers_lack_of_space(const CountersReader& counters) {
    const std::int32_t id = find_shortage(counters, layout::counter_type::kPeerLacksSpace);
    return counters.value(id) > 0 ? counters.label(id) : std::string();
}

}  // namespace fulmar::client
