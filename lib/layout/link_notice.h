/// The notice that a member's driver sends with the refusal of a denied peer (lib/decisions/0155). It says
/// which histories the member's cluster has left behind. On the wire it is released text: `HISTORY@BRANCH `
/// for each of those, and `HISTORY ` for the present one.
/// threads: values.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/hex.h"
#include "base/parse.h"
#include "layout/link_counters.h"

namespace fulmar::layout {

struct NoticedHistory {
    /// In place of a branch, for the sender's present history.
    static constexpr std::int64_t kPresent = -1;

    std::array<std::uint64_t, 2> id{};  ///< the high half, and the low one
    std::int64_t branch = kPresent;     ///< the position at which the sender's cluster was recovered from it

    bool operator==(const NoticedHistory&) const = default;
};

/// It leaves out the last ones if they do not fit.
[[nodiscard]] inline std::string encode_link_notice(const std::vector<NoticedHistory>& histories) {
    std::string notice;
    for (const NoticedHistory& each : histories) {
        std::string word;
        for (const std::uint64_t half : each.id) {
            for (int shift = 60; shift >= 0; shift -= 4) {
                word += base::kHexDigits[half >> shift & 0xf];
            }
        }
        word += each.branch < 0 ? " " : "@" + std::to_string(each.branch) + " ";
        notice += notice.size() + word.size() <= kLinkNoticeMax ? word : "";
    }
    return notice;
}

/// It ignores the words that it cannot read, since a later release may add some.
[[nodiscard]] inline std::vector<NoticedHistory> decode_link_notice(std::string_view notice) {
    constexpr std::size_t kHalf = 16;
    std::vector<NoticedHistory> histories;
    for (std::size_t end = 0; (end = notice.find(' ')) != std::string_view::npos;
         notice.remove_prefix(end + 1)) {
        const std::string_view word = notice.substr(0, end);
        NoticedHistory each;
        if (word.size() < 2 * kHalf || !base::parse_into(word.substr(0, kHalf), each.id[0], 16) ||
            !base::parse_into(word.substr(kHalf, kHalf), each.id[1], 16)) {
            continue;
        }
        const std::string_view rest = word.substr(2 * kHalf);
        if (rest.empty() ||
            (rest.front() == '@' && base::parse_into(rest.substr(1), each.branch, 10) && each.branch >= 0)) {
            histories.push_back(each);
        }
    }
    return histories;
}

}  // namespace fulmar::layout
