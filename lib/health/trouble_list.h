/// A list of troubles in a member's status. Kinds and figures go by name, so any two versions understand each
/// other.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "health/trouble.h"

namespace fulmar::health {

/// Where the `room` ends, one short entry counts the troubles that are left out.  units: bytes
[[nodiscard]] std::vector<std::byte> encode_troubles(const Troubles& troubles, std::size_t room);
/// An unknown kind becomes Kind::kOther, and so does a list that cannot be read.
[[nodiscard]] Troubles decode_troubles(std::span<const std::byte> bytes);

}  // namespace fulmar::health
