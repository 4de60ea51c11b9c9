/// Removes what may come from a user's code or messages, since a report goes to strangers
/// (lib/decisions/0104).
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "health/verdict.h"

namespace fulmar::cli {

/// Keeps an error's own words, which end where it could quote something. Of the rest, only the system's
/// words for a failed call are kept.
[[nodiscard]] std::string redacted(std::string_view error);
void redact(health::Verdict& verdict);

}  // namespace fulmar::cli
