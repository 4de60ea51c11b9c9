/// Aeron's names for the commands and events in a driver's history.
/// threads: any.
/// source: Aeron 1.53, the values of `aeron.event.log`. Entries that have no name there are named alike.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace fulmar::fulmard {

/// Names by the type of a history's entry.
using EventNames = std::map<std::int32_t, std::string_view>;

struct EventSelection {
    EventNames known;
    std::vector<std::string> unknown;
};

/// Reads a list of names with commas between them. `admin` and `all` both stand for every event.
[[nodiscard]] EventSelection select_events(std::string_view list);

}  // namespace fulmar::fulmard
