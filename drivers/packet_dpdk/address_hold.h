/// A daemon's ports announce their addresses only when its whole start has succeeded. One that fails again
/// and again would otherwise take a running machine's address each time.
/// threads: any.
#pragma once

#include <atomic>

namespace fulmar::drivers {

// relaxed: a flag alone
inline std::atomic<bool> are_addresses_held{false};

/// Call it before the first port opens.
inline void hold_addresses() {
    are_addresses_held.store(true, std::memory_order_relaxed);
}
inline void announce_addresses() {
    are_addresses_held.store(false, std::memory_order_relaxed);
}
[[nodiscard]] inline bool may_announce_addresses() {
    return !are_addresses_held.load(std::memory_order_relaxed);
}

}  // namespace fulmar::drivers
