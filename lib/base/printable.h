/// Makes text that came from a client, a peer or a file safe to print on a terminal or into a log.
/// threads: pure functions.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "base/hex.h"

namespace fulmar::base {

/// Returns how many bytes at the text's start are printable ASCII, and none of kOthers.
template <char... kOthers>
[[nodiscard]] std::size_t plain_length(std::string_view text) {
    using Block [[gnu::vector_size(16)]] = signed char;
    const auto is_odd = [](auto bytes) {
        return (((bytes < 0x20) | (bytes == 0x7F)) | ... | (bytes == kOthers));
    };
    std::size_t at = 0;
    for (Block block; at + sizeof block <= text.size(); at += sizeof block) {
        std::memcpy(&block, text.data() + at, sizeof block);
        const auto odd = std::bit_cast<std::array<std::uint64_t, 2>>(is_odd(block));
        if ((odd[0] | odd[1]) != 0) {
            break;
        }
    }
    while (at < text.size() && is_odd(static_cast<signed char>(text[at])) == 0) {
        ++at;
    }
    return at;
}

/// Replaces each control character but the tab: ASCII's become `\x1b`, and those from U+0080 to U+009F, which
/// terminals also obey, become `\u009b`. The result is one line.
inline void append_printable(std::string_view text, std::string& out) {
    std::size_t copied = 0;
    for (std::size_t at = 0; (at += plain_length(text.substr(at))) < text.size(); ++at) {
        const auto byte = static_cast<unsigned char>(text[at]);
        const bool is_wide = byte == 0xC2 && at + 1 < text.size() && (text[at + 1] & 0xE0) == 0x80;
        if (is_wide || (byte < 0x80 && byte != '\t')) {
            out.append(text.substr(copied, at - copied)).append(is_wide ? "\\u00" : "\\x");
            at += is_wide ? 1 : 0;
            append_hex(static_cast<std::uint8_t>(text[at]), out);
            copied = at + 1;
        }
    }
    out.append(text.substr(copied));
}

[[nodiscard]] inline std::string printable(std::string_view text) {
    std::string out;
    append_printable(text, out);
    return out;
}

}  // namespace fulmar::base
