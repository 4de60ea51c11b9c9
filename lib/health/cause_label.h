/// Encodes a Cause as the label of a counter, and decodes it. In this way `top` and the live page get the
/// figures that only a member knows. The label is tab-separated text, and no other file knows its format.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "health/verdict.h"

namespace fulmar::health {

/// The label lacks the age, which is the counter's value. The longest figures are left out if the label
/// would be longer than `room`.  units: bytes
[[nodiscard]] std::string label_of(const Cause& cause, std::size_t room);
/// Ignores any text before and after the result of label_of(). Returns nothing if there is no cause.
[[nodiscard]] std::optional<Cause> cause_in_label(std::string_view label, std::optional<Duration> age = {});

}  // namespace fulmar::health
