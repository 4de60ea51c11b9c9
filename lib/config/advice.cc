#include "config/advice.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "base/printable.h"

namespace fulmar::config {
namespace {

bool lacks_member(std::string_view command) {
    constexpr std::array<std::string_view, 10> kAskAMember{"sequencer ", "cluster status", "cluster members",
        "cluster transfer", "cluster snapshot", "cluster suspend", "cluster resume", "cluster shutdown",
        "cluster replace", "cluster remove"};
    return std::ranges::any_of(
               kAskAMember, [&](std::string_view verb) { return command.starts_with(verb); }) &&
           command.find(" --dir") == std::string_view::npos &&
           command.find(" --member") == std::string_view::npos;
}

}  // namespace

std::string shell_word(std::string_view text) {
    const auto is_plain = [](unsigned char each) {
        return std::isalnum(each) != 0 ||
               std::string_view("_-+./:,=@").find(static_cast<char>(each)) != std::string_view::npos;
    };
    if (!text.empty() && std::ranges::all_of(text, is_plain)) {
        return std::string(text);
    }
    const bool needs_escapes = base::printable(text) != text;
    std::string escaped;
    for (const char each : text) {
        escaped += each == '\''                    ? (needs_escapes ? "\\'" : "'\\''")
                   : each == '\\' && needs_escapes ? "\\\\"
                                                   : std::string(1, each);
    }
    return needs_escapes ? "$'" + base::printable(escaped) + "'" : "'" + escaped + "'";
}

std::string with_directory(std::string text, std::string_view dir) {
    constexpr std::string_view kBegin = "`fulmar ";
    for (std::size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at)) {
        const std::size_t begin = at + kBegin.size();
        const std::size_t end = text.find('`', begin);
        if (end == std::string::npos) {
            break;
        }
        at = end + 1;
        if (lacks_member(std::string_view(text).substr(begin, end - begin))) {
            const std::string option = " --dir " + (dir.empty() ? "DRIVER-DIR" : shell_word(dir));
            text.insert(end, option);
            at += option.size();
        }
    }
    return text;
}

}  // namespace fulmar::config
