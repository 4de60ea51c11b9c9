/// Makes text that came from a client, a peer or a file safe to print on a terminal or into a log.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/hex.h"

namespace fulmar::base {

/// Replaces each control character but the tab: ASCII's become `\x1b`, and those from U+0080 to U+009F, which
/// terminals also obey, become `\u009b`. The result is one line.
[[nodiscard]] inline std::string printable(std::string_view text) {
    std::string out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        auto byte = static_cast<unsigned char>(text[at]);
        if (byte == 0xC2 && at + 1 < text.size() && (text[at + 1] & 0xE0) == 0x80) {
            byte = static_cast<unsigned char>(text[++at]);
            out += "\\u00";
        } else if ((byte < 0x20 && byte != '\t') || byte == 0x7F) {
            out += "\\x";
        } else {
            out += text[at];
            continue;
        }
        append_hex(byte, out);
    }
    return out;
}

}  // namespace fulmar::base
