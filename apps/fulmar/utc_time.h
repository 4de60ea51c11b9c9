/// Times of a log as text. They are in UTC, so that every machine prints and reads the same.
/// threads: pure functions.  units: nanoseconds since 1970
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fulmar::cli {

/// Returns `2026-01-31T12:34:56.789012345Z`.
[[nodiscard]] std::string utc_text(std::int64_t time_ns);

/// Reads `2026-01-31T12:34[:56[.789]]`, followed by `Z`, by an offset such as `+01:00`, or by nothing, which
/// means UTC. A space may stand for the `T`. Returns nothing unless it is a time from 1970 to 2261.
[[nodiscard]] std::optional<std::int64_t> parse_utc(std::string_view text);

}  // namespace fulmar::cli
