/// A bookmark records how far a gateway has read the order. The program saves the bookmark together with its
/// own state, and passes it to Gateway::open() after a restart. Even if the cluster has lost a part of its
/// log meanwhile, the gateway then learns which of its messages have survived.
/// threads: plain values, with no shared state.
#pragma once

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace fulmar {

/// A gateway's place in the order. Gateway::bookmark() returns it.
struct Bookmark {
    /// The upper half of the history's id. Both halves are 0 in a cluster that has not been upgraded to level
    /// 2.
    std::uint64_t history_high = 0;
    std::uint64_t history_low = 0;  ///< the lower half of the history's id
    std::uint64_t index = 0;        ///< the last index that the gateway has handled
    std::uint32_t epoch = 0;        ///< how often the gateway's name has been opened
    std::int64_t term = 0;          ///< the newest leadership term that the gateway has seen; 0: unknown

    bool operator==(const Bookmark&) const = default;
};

/// Returns `HISTORY:INDEX:EPOCH:TERM`. The history has 32 hexadecimal digits, and the others are decimal. An
/// unknown term is left out.
[[nodiscard]] inline std::string to_string(const Bookmark& bookmark) {
    std::string text;
    for (const std::uint64_t half : {bookmark.history_high, bookmark.history_low}) {
        std::array<char, 16> digits{};
        char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), half, 16).ptr;
        const auto length = static_cast<std::size_t>(end - digits.data());
        text.append(digits.size() - length, '0').append(digits.data(), length);
    }
    return text + ':' + std::to_string(bookmark.index) + ':' + std::to_string(bookmark.epoch) +
           (bookmark.term == 0 ? "" : ':' + std::to_string(bookmark.term));
}

/// Reads the form that to_string() writes. Returns nothing for any other text.
[[nodiscard]] inline std::optional<Bookmark> parse_bookmark(std::string_view text) {
    constexpr std::size_t kHalf = 16;
    constexpr std::size_t kIndexAt = 2 * kHalf + 1;
    const auto read = [](std::string_view digits, auto& number, int base) {
        const char* const end = digits.data() + digits.size();
        const std::from_chars_result result = std::from_chars(digits.data(), end, number, base);
        return result.ec == std::errc{} && result.ptr == end;
    };
    const std::size_t second = text.find(':', kIndexAt);
    if (second == std::string_view::npos || text[kIndexAt - 1] != ':') {
        return std::nullopt;
    }
    const std::size_t third = text.find(':', second + 1);
    Bookmark bookmark;
    const bool is_read = read(text.substr(0, kHalf), bookmark.history_high, 16) &&
                         read(text.substr(kHalf, kHalf), bookmark.history_low, 16) &&
                         read(text.substr(kIndexAt, second - kIndexAt), bookmark.index, 10) &&
                         read(text.substr(0, third).substr(second + 1), bookmark.epoch, 10) &&
                         (third == std::string_view::npos ||
                             (read(text.substr(third + 1), bookmark.term, 10) && bookmark.term > 0));
    return is_read ? std::optional(bookmark) : std::nullopt;
}

}  // namespace fulmar
