#include "drivers/output/escapes.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/hex.h"
#include "base/printable.h"

namespace fulmar::drivers {

namespace {

struct Utf8Character {
    std::uint32_t code = 0;
    /// If it is not valid, this is the length of what could have begun a character, and at least 1.
    std::size_t length = 1;
    bool is_valid = false;
};

/// source: The Unicode Standard, table 3-7.
Utf8Character first_character(std::string_view bytes) {
    const auto lead = static_cast<unsigned char>(bytes.front());
    if (lead < 0xc2 || lead > 0xf4) {
        return {.code = lead, .is_valid = lead < 0x80};
    }
    const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
    // The limits of the second byte exclude long forms, surrogates, and codes after the last one.
    unsigned least = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
    unsigned most = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
    Utf8Character character{.code = lead & (0x7fU >> length)};
    for (; character.length < std::min(length, bytes.size()); ++character.length) {
        const auto byte = static_cast<unsigned char>(bytes[character.length]);
        if (byte < std::exchange(least, 0x80U) || byte > std::exchange(most, 0xbfU)) {
            break;
        }
        character.code = character.code << 6U | (byte & 0x3fU);
    }
    character.is_valid = character.length == length;
    return character;
}

/// Returns whether the character controls a terminal, ends a line, or changes the direction of the text.
bool steers_display(std::uint32_t code) {
    return code < 0x20 || (code >= 0x7f && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069);
}

bool looks_like_formula(std::string_view text, std::string_view ignored = " ") {
    text.remove_prefix(std::min(text.find_first_not_of(ignored), text.size()));
    // Some spreadsheets also accept the full-width forms of the four signs.
    constexpr std::array<std::string_view, 8> kSigns{
        "=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
    return std::ranges::any_of(kSigns, [text](std::string_view sign) { return text.starts_with(sign); });
}

/// Moves the first bytes that need no escape to `out`, and returns whether any are left.
template <char... kOthers>
bool copy_plain(std::string_view& bytes, std::string& out) {
    const std::size_t length = base::plain_length<'\\', kOthers...>(bytes);
    out.append(bytes.substr(0, length));
    bytes.remove_prefix(length);
    return !bytes.empty();
}

}  // namespace

void append_escaped(std::string_view bytes, std::string& out) {
    while (copy_plain(bytes, out)) {
        const Utf8Character character = first_character(bytes);
        const bool is_shown = character.is_valid && !steers_display(character.code);
        const std::string_view taken = bytes.substr(0, is_shown ? character.length : 1);
        if (!is_shown) {
            out += "\\x";
            base::append_hex(taken, out);
        } else {
            out += character.code == '\\' ? "\\\\" : taken;
        }
        bytes.remove_prefix(taken.size());
    }
}

void append_json_string(std::string_view bytes, std::string& out) {
    out += '"';
    while (copy_plain<'"'>(bytes, out)) {
        const Utf8Character character = first_character(bytes);
        if (!character.is_valid) {
            out += "\ufffd";
        } else if (steers_display(character.code)) {
            const std::array<char, 2> code{
                static_cast<char>(character.code >> 8U), static_cast<char>(character.code)};
            out += "\\u";
            base::append_hex({code.data(), code.size()}, out);
        } else {
            out += character.code == '"' || character.code == '\\' ? "\\" : "";
            out += bytes.substr(0, character.length);
        }
        bytes.remove_prefix(character.length);
    }
    out += '"';
}

void append_csv_text(std::string_view bytes, std::string& out) {
    if (bytes.empty()) {
        return;
    }
    out += looks_like_formula(bytes) || bytes.front() == '\'' ? "\"'" : "\"";
    while (copy_plain<'"', ';'>(bytes, out)) {
        const auto sign = std::ranges::find_if(bytes, [](char each) { return each == '"' || each == ';'; });
        const auto at = static_cast<std::size_t>(sign - bytes.begin());
        append_escaped(bytes.substr(0, at), out);
        if (at == bytes.size()) {
            break;
        }
        const bool is_quote = bytes[at] == '"';
        bytes.remove_prefix(at + 1);
        // A spreadsheet that splits at semicolons begins a cell after each one, whatever our quotes say.
        out += is_quote ? "\"\"" : looks_like_formula(bytes, " \"") ? "\\x3b" : ";";
    }
    out += '"';
}

}  // namespace fulmar::drivers
