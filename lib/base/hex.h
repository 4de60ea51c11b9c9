/// Hexadecimal digits. They are written in lower case.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace fulmar::base {

inline constexpr std::string_view kHexDigits = "0123456789abcdef";

/// Appends two digits.
inline void append_hex(std::uint8_t byte, std::string& out) {
    out += kHexDigits[byte / 16U];
    out += kHexDigits[byte % 16U];
}

/// Appends two digits for each byte.
inline void append_hex(std::string_view bytes, std::string& out) {
    out.resize(out.size() + 2 * bytes.size());
    char* next = out.data() + out.size() - 2 * bytes.size();
    for (const char byte : bytes) {
        *next++ = kHexDigits.data()[static_cast<std::uint8_t>(byte) / 16U];
        *next++ = kHexDigits.data()[static_cast<std::uint8_t>(byte) % 16U];
    }
}

[[nodiscard]] inline std::string to_hex(std::span<const std::byte> bytes) {
    std::string text;
    append_hex({reinterpret_cast<const char*>(bytes.data()), bytes.size()}, text);
    return text;
}

[[nodiscard]] constexpr bool is_lower_hex(std::string_view text) {
    return text.find_first_not_of(kHexDigits) == std::string_view::npos;
}

/// Returns the value of a digit in either case, or -1 for any other character.
[[nodiscard]] constexpr int hex_value(char digit) {
    const char lower = digit >= 'A' && digit <= 'F' ? static_cast<char>(digit - 'A' + 'a') : digit;
    const std::size_t value = kHexDigits.find(lower);
    return value == std::string_view::npos ? -1 : static_cast<int>(value);
}

}  // namespace fulmar::base
