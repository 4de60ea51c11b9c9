/// What a listing says of a damaged recording: a text behind the descriptor, as SBE would have one more
/// variable field there. Aeron's clients stop reading before it; archives that have none send padding, which
/// reads as an empty text.
/// threads: pure functions over bytes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

#include "base/bytes.h"

namespace fulmar::archive {

/// Each such text begins with it: padding that somebody filled is none.
inline constexpr std::string_view kDamageBegin = "damaged ";
inline constexpr std::size_t kListedDamageMax = 512;

/// Writes `text` from kDamageBegin on, as much of it as a listing may have. Returns the bytes that it takes.
inline std::size_t write_listed_damage(std::span<std::byte> into, std::string_view text) {
    text.remove_prefix(std::min(text.find(kDamageBegin), text.size()));
    text = text.substr(0, std::min(kListedDamageMax, into.size() - sizeof(std::uint32_t)));
    base::store_le(into.data(), 0, static_cast<std::uint32_t>(text.size()));
    std::memcpy(into.data() + sizeof(std::uint32_t), text.data(), text.size());
    return sizeof(std::uint32_t) + text.size();
}

/// `rest`: of the message, behind the descriptor. Empty: the recording is not known to be damaged.
[[nodiscard]] inline std::string_view read_listed_damage(std::span<const std::byte> rest) {
    if (rest.size() < sizeof(std::uint32_t)) {
        return {};
    }
    const auto length = base::load_le<std::uint32_t>(rest.data(), 0);
    if (length > rest.size() - sizeof(std::uint32_t)) {
        return {};
    }
    const std::string_view text(reinterpret_cast<const char*>(rest.data() + sizeof(std::uint32_t)), length);
    return text.starts_with(kDamageBegin) ? text : std::string_view();
}

}  // namespace fulmar::archive
