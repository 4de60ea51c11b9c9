/// A cause as the label of a counter, so that `top` and the page have the figures that only a member knows.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "health/verdict.h"

namespace fulmar::health {

/// The label begins and ends with a tab, and has no age. The longest figures are left out where the `room`
/// ends.  units: bytes
[[nodiscard]] std::string label_of(const Cause& cause, std::size_t room);
/// Ignores the text before the first tab and after the last one. Returns nothing if there is no cause.
[[nodiscard]] std::optional<Cause> cause_in_label(std::string_view label);

}  // namespace fulmar::health
