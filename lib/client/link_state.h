/// What a driver's counters say of its sealed links.
/// threads: any.
#pragma once

#include <cstdint>
#include <string>

#include "fulmar/counters_reader.h"
#include "layout/link_counters.h"

namespace fulmar::client {

/// The mode does not change while a driver runs. The search may pass all counters, so keep the result.
[[nodiscard]] inline layout::LinkMode link_mode(const CountersReader& counters) {
    const auto counter = counters.find(layout::counter_type::kLinkMode, 0);
    return counter ? static_cast<layout::LinkMode>(counters.value(*counter)) : layout::LinkMode::kOff;
}

/// Returns the line of the last refusal by or of this driver, if it came after that time. It may explain a
/// timeout.  units: ms since 1970
[[nodiscard]] inline std::string last_link_refusal(const CountersReader& counters, std::int64_t after_ms) {
    const auto counter = counters.find(layout::counter_type::kLinkLastRefusal, 0);
    if (!counter || counters.value(*counter) <= after_ms) {
        return {};
    }
    return counters.label(*counter).erase(0, layout::kLinkLabelStart.size());
}

}  // namespace fulmar::client
