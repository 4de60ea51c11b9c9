#include "apps/fulmar/order_escapes.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace fulmar::cli {

namespace {

struct Utf8Character {
    std::uint32_t code = 0;
    std::size_t length = 0;  ///< 0: the bytes begin with no valid character
};

Utf8Character first_character(std::string_view bytes) {
    const auto lead = static_cast<unsigned char>(bytes.front());
    if (lead < 0x80) {
        return {lead, 1};
    }
    const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
    if (lead < 0xc0 || lead > 0xf4 || bytes.size() < length) {
        return {};
    }
    std::uint32_t code = lead & (0x7fU >> length);
    for (const char each : bytes.substr(1, length - 1)) {
        const auto byte = static_cast<unsigned char>(each);
        if ((byte & 0xc0U) != 0x80) {
            return {};
        }
        code = code << 6U | (byte & 0x3fU);
    }
    constexpr std::array<std::uint32_t, 3> kLeastOfLength{0x80, 0x800, 0x1'0000};
    const bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
    const bool is_valid = code >= kLeastOfLength[length - 2] && code <= 0x10'ffff && !is_surrogate;
    return is_valid ? Utf8Character{code, length} : Utf8Character{};
}

/// Returns whether the character controls a terminal, ends a line, or changes the direction of the text.
bool steers_display(std::uint32_t code) {
    return code < 0x20 || (code >= 0x7f && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069);
}

bool looks_like_formula(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    // Some spreadsheets also accept the full-width forms of the four signs.
    constexpr std::array<std::string_view, 8> kSigns{
        "=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
    return std::ranges::any_of(kSigns, [text](std::string_view sign) { return text.starts_with(sign); });
}

}  // namespace

void append_hex(std::string_view bytes, std::string& out) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    for (const char each : bytes) {
        const auto byte = static_cast<unsigned char>(each);
        out += kDigits[byte / 16U];
        out += kDigits[byte % 16U];
    }
}

void append_escaped(std::string_view bytes, std::string& out) {
    while (!bytes.empty()) {
        const Utf8Character character = first_character(bytes);
        const bool is_shown = character.length > 0 && !steers_display(character.code);
        const std::string_view taken = bytes.substr(0, is_shown ? character.length : 1);
        if (!is_shown) {
            out += "\\x";
            append_hex(taken, out);
        } else {
            out += character.code == '\\' ? "\\\\" : taken;
        }
        bytes.remove_prefix(taken.size());
    }
}

void append_json_string(std::string_view bytes, std::string& out) {
    out += '"';
    while (!bytes.empty()) {
        const Utf8Character character = first_character(bytes);
        if (character.length == 0) {
            out += "\ufffd";
        } else if (steers_display(character.code)) {
            const std::array<char, 2> code{
                static_cast<char>(character.code >> 8U), static_cast<char>(character.code)};
            out += "\\u";
            append_hex({code.data(), code.size()}, out);
        } else {
            out += character.code == '"' || character.code == '\\' ? "\\" : "";
            out += bytes.substr(0, character.length);
        }
        bytes.remove_prefix(std::max<std::size_t>(character.length, 1));
    }
    out += '"';
}

void append_csv_text(std::string_view bytes, std::string& out) {
    if (bytes.empty()) {
        return;
    }
    out += looks_like_formula(bytes) || bytes.front() == '\'' ? "\"'" : "\"";
    for (std::size_t quote = bytes.find('"'); quote != std::string_view::npos; quote = bytes.find('"')) {
        append_escaped(bytes.substr(0, quote), out);
        out += "\"\"";
        bytes.remove_prefix(quote + 1);
    }
    append_escaped(bytes, out);
    out += '"';
}

}  // namespace fulmar::cli
