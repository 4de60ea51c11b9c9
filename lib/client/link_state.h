/// What a driver's counters say of its sealed links.
/// threads: any.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "fulmar/counters_reader.h"
#include "fulmar/link_peer.h"
#include "layout/link_counters.h"

namespace fulmar::client {

/// Finds a counter that a driver makes before those of its clients, which may be many thousands.
[[nodiscard]] inline std::optional<std::int32_t> find_link_counter(
    const CountersReader& counters, std::int32_t type) {
    for (std::int32_t id = 0;
         counters.is_allocated(id) && counters.type_id(id) != layout::counter_type::kClientHeartbeat; ++id) {
        if (counters.type_id(id) == type) {
            return id;
        }
    }
    return std::nullopt;
}

/// The mode does not change while a driver runs.
[[nodiscard]] inline layout::LinkMode link_mode(const CountersReader& counters) {
    const auto id = find_link_counter(counters, layout::counter_type::kLinkMode);
    return id ? static_cast<layout::LinkMode>(counters.value(*id)) : layout::LinkMode::kOff;
}

[[nodiscard]] inline bool has_open_handshake(const CountersReader& counters) {
    const auto id = find_link_counter(counters, layout::counter_type::kLinkHandshakesOpen);
    return id && counters.value(*id) > 0;
}

/// Returns `NAME ROLE MODE`, or nothing for a plain driver.
[[nodiscard]] inline std::string own_link_words(const CountersReader& counters) {
    if (link_mode(counters) == layout::LinkMode::kOff) {
        return {};
    }
    const std::int32_t id = counters.find(layout::counter_type::kLinkMode, 0).value_or(-1);
    return counters.label(id).erase(0, layout::kLinkLabelStart.size());
}

/// Returns the name in the driver's certificate, or nothing.
[[nodiscard]] inline std::string own_link_name(const CountersReader& counters) {
    const std::string words = own_link_words(counters);
    return words.substr(0, words.find(' '));
}

/// Returns the role that the driver's own `roles` gives it.
[[nodiscard]] inline std::optional<LinkRole> own_link_role(const CountersReader& counters) {
    const std::string words = own_link_words(counters);
    const std::size_t start = words.find(' ') + 1;
    return find_link_role(std::string_view(words).substr(start, words.find(' ', start) - start));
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
