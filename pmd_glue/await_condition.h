/// Stands in for a condition variable's wait(), which needs a newer libstdc++ than RHEL 9 has if GCC 12 has
/// linked it.
/// threads: any.
#pragma once

#include <chrono>

namespace fulmar::pmd_glue {

inline constexpr std::chrono::hours kLongWait{24};

void await_condition(auto& changed, auto& lock, const auto& is_met) {
    while (!changed.wait_for(lock, kLongWait, is_met)) {
    }
}

/// Returns false if the stop has come first.
bool await_condition(auto& changed, auto& lock, const auto& stop, const auto& is_met) {
    while (!changed.wait_for(lock, stop, kLongWait, is_met) && !stop.stop_requested()) {
    }
    return is_met();
}

}  // namespace fulmar::pmd_glue
