#include "port/peer_rule.h"

#include <algorithm>

namespace fulmar::port {

bool is_peer_pattern(std::string_view text) {
    constexpr std::size_t kNameLengthMax = 253;  // source: RFC 1035, 2.3.4
    const auto is_allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.' ||
               c == '*';
    };
    return !text.empty() && text.size() <= kNameLengthMax && std::ranges::all_of(text, is_allowed) &&
           !text.starts_with('.') && !text.ends_with('.') && text.find("..") == std::string_view::npos &&
           !find_link_role(text);
}

bool is_peer_name(std::string_view text) {
    return is_peer_pattern(text) && text.find('*') == std::string_view::npos;
}

/// After a mismatch only the last star takes one more character, so the time is at most the product of the
/// lengths.
bool matches_peer_pattern(std::string_view pattern, std::string_view name) {
    std::size_t at = 0;
    std::size_t after_star = 0;  // 0: there was none
    std::size_t star_end = 0;
    for (std::size_t i = 0; i < name.size();) {
        if (at < pattern.size() && pattern[at] == '*') {
            after_star = ++at;
            star_end = i;
        } else if (at < pattern.size() && pattern[at] == name[i]) {
            ++at;
            ++i;
        } else if (after_star != 0 && name[star_end] != '.') {
            at = after_star;
            i = ++star_end;
        } else {
            return false;
        }
    }
    return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

}  // namespace fulmar::port
