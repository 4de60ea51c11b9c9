/// Finds what a client has shown of its placement (layout/placement.h).
/// threads: any. It reads all counters, so it is not for hot paths.
#pragma once

#include <cstdint>

#include "fulmar/client.h"
#include "layout/placement.h"

namespace fulmar::client {

/// Returns the counter's id, or -1.
[[nodiscard]] inline std::int32_t own_placement_counter(const Client& client) {
    std::int32_t found = -1;
    client.counters().for_each([&](const auto& counter) {
        if (counter.type_id == layout::counter_type::kPlacement && counter.owner_id == client.client_id()) {
            found = counter.id;
        }
    });
    return found;
}

/// Returns Placement::encoded(), or 0.
[[nodiscard]] inline std::int32_t placement_in(const Client& client, std::int32_t counter) {
    return counter < 0 ? 0 : static_cast<std::int32_t>(client.counters().value(counter));
}

}  // namespace fulmar::client
