/// What the receiver's two sources share: how tables are keyed.
#pragma once

#include <cstdint>

namespace fulmar::agent {

/// A session or a stream as a key.
[[nodiscard]] constexpr std::uint64_t key_of(std::int32_t id) {
    return static_cast<std::uint32_t>(id);
}

}  // namespace fulmar::agent
