/// Writes sizes, durations and counts with a unit, for people to read.
/// threads: any.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

#include "fulmar/time.h"

namespace fulmar::base {

/// Returns a text such as `1.2 MB`.
[[nodiscard]] std::string size_text(double bytes);
[[nodiscard]] std::string size_text(std::integral auto bytes) {
    return size_text(static_cast<double>(bytes));
}
/// Returns a text such as `250 us`, `3.0 s` or `12.5 h`.
[[nodiscard]] std::string duration_text(Duration duration);
/// Returns a text such as `1 session` or `2 sessions`.
template <std::integral Count>
[[nodiscard]] std::string count_text(Count count, std::string_view noun) {
    return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

[[nodiscard]] constexpr double in_seconds(Duration duration) {
    return static_cast<double>(duration.ns) / 1e9;
}

}  // namespace fulmar::base
