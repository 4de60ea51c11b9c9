/// Reads one end of a range of a log from the command line: a number, a time, or the word `end`.
/// threads: pure functions.
#pragma once

#include <string_view>

#include "backup/bound.h"
#include "fulmar/result.h"

namespace fulmar::cli {

using backup::Bound;

/// Both return Bound::Kind::kNone for an empty text.
/// errors: the text is none of the three forms. The message shows them.
[[nodiscard]] Result<Bound> parse_from(std::string_view text);
[[nodiscard]] Result<Bound> parse_to(std::string_view text);

}  // namespace fulmar::cli
