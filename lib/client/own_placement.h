/// Finds what a client has shown of its placement (layout/placement.h).
/// threads: any. It reads all counters, so it is not for hot paths.
#pragma once

#include <cstdint>

#include "fulmar/client.h"
#include "layout/placement.h"

namespace fulmar::client {

/// Returns Placement::encoded(), or 0.
[[nodiscard]] inline std::int32_t own_placement(const Client& client) {
    std::int64_t found = 0;
    client.counters().for_each([&](const auto& counter) {
        if (counter.type_id == layout::counter_type::kPlacement && counter.owner_id == client.client_id()) {
            found = counter.value;
        }
    });
    return static_cast<std::int32_t>(found);
}

}  // namespace fulmar::client
