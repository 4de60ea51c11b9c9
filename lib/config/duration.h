/// Lengths of time: a whole number with ns, us, ms, s, m or min, h, d or w; without a unit, nanoseconds.
/// threads: pure functions.  source: Aeron channel URIs and properties.
#pragma once

#include <string>
#include <string_view>

#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar::config {

/// errors: kGeneric, one line that quotes the text; never negative.
[[nodiscard]] Result<Duration> parse_duration(std::string_view text);

/// Returns why the text may mean far more time than parse_duration() reads, or an empty string.
[[nodiscard]] std::string ambiguity_of_duration(std::string_view text);

/// Also uses min, h and d, which Aeron does not read.
[[nodiscard]] std::string format_long_duration(Duration duration);

/// The shortest exact form: 5s, 100ms, 10us, 7ns.
[[nodiscard]] std::string format_duration(Duration duration);

}  // namespace fulmar::config
