/// Numbers from text, as std::from_chars reads them: without blanks, a plus sign or a prefix such as 0x.
/// threads: pure functions.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>
#include <type_traits>

namespace fulmar::base {

/// Parses the number at the start of `text`, and removes it from `text`.
/// Returns nothing if there is no number, or if the number is too large for T.
template <class T>
[[nodiscard]] std::optional<T> take_number(std::string_view& text, int base = 10) {
    T number{};
    std::from_chars_result read{};
    if constexpr (std::is_floating_point_v<T>) {
        read = std::from_chars(text.data(), text.data() + text.size(), number);
    } else {
        read = std::from_chars(text.data(), text.data() + text.size(), number, base);
    }
    text = {read.ptr, text.data() + text.size()};
    return read.ec == std::errc{} ? std::optional(number) : std::nullopt;
}

/// Returns nothing unless all of `text` is a number that fits.
template <class T>
[[nodiscard]] std::optional<T> parse(std::string_view text, int base = 10) {
    const std::optional<T> number = take_number<T>(text, base);
    return text.empty() ? number : std::nullopt;
}

/// Like parse(), but leaves `number` as it is and returns false where that returns nothing.
template <class T>
[[nodiscard]] bool parse_into(std::string_view text, T& number, int base = 10) {
    const std::optional<T> parsed = parse<T>(text, base);
    number = parsed.value_or(number);
    return parsed.has_value();
}

}  // namespace fulmar::base
