/// Aeron's protocols pack a version's major, minor and patch number into one integer, a byte each.
#pragma once

#include <cstdint>
#include <string>

namespace fulmar::base {

/// Returns a text such as `1.12.0`.
[[nodiscard]] inline std::string semantic_version_text(std::int32_t version) {
    return std::to_string(version >> 16 & 0xFF) + "." + std::to_string(version >> 8 & 0xFF) + "." +
           std::to_string(version & 0xFF);
}

}  // namespace fulmar::base
