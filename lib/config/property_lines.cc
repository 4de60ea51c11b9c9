#include "config/property_lines.h"

#include <cstddef>
#include <cstdint>

#include "base/parse.h"
#include "config/text.h"

namespace fulmar::config {
namespace {

/// A backslash that ends a line joins it with the next one, unless it is itself escaped.
bool joins_next(std::string_view line) {
    const std::size_t last_other = line.find_last_not_of('\\');
    const std::size_t backslashes = line.size() - (last_other == std::string_view::npos ? 0 : last_other + 1);
    return backslashes % 2 == 1;
}

/// The first `=` or `:` that is not escaped.
std::size_t find_separator(std::string_view line) {
    for (std::size_t i = 0; i < line.size(); ++i) {
        if (line[i] == '\\') {
            ++i;
        } else if (line[i] == '=' || line[i] == ':') {
            return i;
        }
    }
    return std::string_view::npos;
}

/// Of the basic plane, as `\uXXXX` has it.
void append_utf8(std::string& out, std::uint32_t code) {
    if (code < 0x80) {
        out += static_cast<char>(code);
        return;
    }
    if (code < 0x800) {
        out += static_cast<char>(0xC0 | code >> 6);
    } else {
        out += static_cast<char>(0xE0 | code >> 12);
        out += static_cast<char>(0x80 | (code >> 6 & 0x3F));
    }
    out += static_cast<char>(0x80 | (code & 0x3F));
}

std::string without_escapes(std::string_view text) {
    constexpr std::size_t kHexDigits = 4;
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '\\' || i + 1 == text.size()) {
            out += text[i];
            continue;
        }
        const char escaped = text[++i];
        std::uint32_t code = 0;
        const std::string_view digits = text.substr(i + 1, kHexDigits);
        if (escaped == 'u' && digits.size() == kHexDigits && base::parse_into(digits, code, 16)) {
            append_utf8(out, code);
            i += kHexDigits;
        } else {
            out += escaped == 't' ? '\t' : escaped;
        }
    }
    return out;
}

}  // namespace

std::string_view PropertyLines::take_line() {
    const std::size_t end = rest_.find_first_of("\r\n");
    const std::string_view line = rest_.substr(0, end);
    const bool is_pair = end != std::string_view::npos && rest_.substr(end).starts_with("\r\n");
    rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + (is_pair ? 2 : 1));
    ++line_number_;
    return line;
}

bool PropertyLines::next_logical_line() {
    line_.clear();
    while (!rest_.empty()) {
        const std::string_view line = trimmed(take_line());
        if (line_.empty() && (line.empty() || line.front() == '#' || line.front() == '!')) {
            continue;
        }
        const bool joins = joins_next(line);
        line_ += line.substr(0, line.size() - (joins ? 1 : 0));
        if (!joins) {
            return true;
        }
    }
    return !line_.empty();
}

Result<bool> PropertyLines::next() {
    if (!next_logical_line()) {
        return false;
    }
    const std::string_view line(line_);
    const std::size_t separator = find_separator(line);
    if (separator == std::string_view::npos || separator == 0) {
        return fail(ErrorCode::kGeneric, quoted(line) + " is not name=value");
    }
    name_ = without_escapes(trimmed(line.substr(0, separator)));
    value_ = without_escapes(trimmed(line.substr(separator + 1)));
    return true;
}

}  // namespace fulmar::config
