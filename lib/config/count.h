/// Counts, ids, indexes and positions as users type them.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace fulmar::config {

/// Reads a decimal number, or a hexadecimal one after `0x`. A leading zero does not mean octal.
[[nodiscard]] std::optional<std::uint64_t> parse_count(std::string_view text);

}  // namespace fulmar::config
