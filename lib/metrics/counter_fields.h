/// Reads fields out of a counter's label and key. Any client may write both, so a field may be missing.
/// threads: any.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "base/bytes.h"

namespace fulmar::metrics {

/// Returns the text between `mark` and the next `end`, or an empty text if the label has no such mark.
[[nodiscard]] inline std::string_view label_field(
    std::string_view label, std::string_view mark, std::string_view end = " ") {
    const std::size_t at = label.find(mark);
    if (at == std::string_view::npos) {
        return "";
    }
    const std::string_view rest = label.substr(at + mark.size());
    return rest.substr(0, rest.find(end));
}

/// Returns the number at this offset, or -1 if the key is too short.
template <class T>
[[nodiscard]] T key_field(std::span<const std::byte> key, std::size_t offset) {
    return key.size() < offset + sizeof(T) ? T{-1} : base::load_le<T>(key.data(), offset);
}

}  // namespace fulmar::metrics
