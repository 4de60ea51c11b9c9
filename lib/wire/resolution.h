/// The RES frame, by which drivers tell each other names and addresses.
/// threads: pure functions.  source: Aeron's transport protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "port/endpoint.h"

namespace fulmar::wire {

inline constexpr std::size_t kResolutionNameMax = 512;

struct Resolution {
    std::string_view name;
    port::Endpoint endpoint;  ///< at which that driver hears these frames
    std::int32_t age_ms = 0;  ///< since the sender has heard of it
    bool is_own = false;  ///< It describes its sender, and a wildcard address stands for the packet's source.

    bool operator==(const Resolution&) const = default;
};

/// The names point into the packet. Returns nothing if any part is malformed.
[[nodiscard]] std::optional<std::vector<Resolution>> parse_resolutions(std::span<const std::byte> packet);
/// Adds an entry to a frame, which may be empty.
void append_resolution(const Resolution& entry, std::vector<std::byte>& frame);

}  // namespace fulmar::wire
