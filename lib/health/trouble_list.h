/// Encodes and decodes the troubles and the cause in a member's status. Kinds and figures are sent by name,
/// so any two versions understand each other.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "health/verdict.h"

namespace fulmar::health {

/// Troubles that do not fit into `room` are left out, and one short entry counts them.  units: bytes
[[nodiscard]] std::vector<std::byte> encode_troubles(const Troubles& troubles, std::size_t room);
/// An unknown kind becomes Kind::kOther, and so does a list that cannot be read.
[[nodiscard]] Troubles decode_troubles(std::span<const std::byte> bytes);

/// Returns a second message, which follows the list.
[[nodiscard]] std::vector<std::byte> encode_cause(const Cause& cause);
/// Takes the bytes of both messages.
[[nodiscard]] std::optional<Cause> decode_cause(std::span<const std::byte> bytes);

}  // namespace fulmar::health
