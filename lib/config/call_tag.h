/// A call tag is a `gtag` by which a subscriber behind NAT claims the streams that are meant for it
/// (decisions/0083). Its upper 16 bits tell it from other group tags, and the rest is random.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <string>

namespace fulmar::config {

inline constexpr std::uint64_t kCallTagMark = 0x7CA1;
inline constexpr int kCallTagRandomBits = 48;

[[nodiscard]] constexpr bool is_call_tag(std::int64_t tag) {
    return static_cast<std::uint64_t>(tag) >> kCallTagRandomBits == kCallTagMark;
}

[[nodiscard]] constexpr std::int64_t make_call_tag(std::uint64_t random) {
    constexpr std::uint64_t kRandomMask = (std::uint64_t{1} << kCallTagRandomBits) - 1;
    return static_cast<std::int64_t>((kCallTagMark << kCallTagRandomBits) | (random & kRandomMask));
}

/// Returns the text to append to a channel. It is empty if the number is no call tag.
[[nodiscard]] inline std::string call_tag_parameter(std::int64_t tag) {
    return is_call_tag(tag) ? "|gtag=" + std::to_string(tag) : std::string();
}

}  // namespace fulmar::config
