/// Times as text, in UTC with nanoseconds: 2026-03-01T09:30:00.000000001Z.
/// threads: pure functions.  units: ns since 1970.  source: RFC 3339.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fulmar::base {

[[nodiscard]] std::string utc_text(std::int64_t time_ns);

/// Also accepts a shorter or no fraction, no seconds, a date alone, a space for the T, and an offset such as
/// +01:00, +0100 or +01 for the Z. A time without a zone is in UTC. Returns nothing for other text, and
/// outside the years 1678 to 2261.
[[nodiscard]] std::optional<std::int64_t> parse_utc(std::string_view text);

}  // namespace fulmar::base
