#include "config/advice.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include "base/printable.h"

namespace fulmar::config {
namespace {

bool lacks_member(std::string_view command) {
    constexpr std::array<std::string_view, 5> kReadFiles{
        "cluster log", "cluster verify", "cluster recover", "sequencer log", "sequencer tape"};
    const auto begins = [&](std::string_view verb) { return command.starts_with(verb); };
    return (begins("cluster ") || begins("sequencer ") || begins("errors")) &&
           std::ranges::none_of(kReadFiles, begins) && command.find(" --dir") == std::string_view::npos &&
           command.find(" --member") == std::string_view::npos;
}

std::string with_option(std::string text, const std::string& option, const auto& needs_it) {
    constexpr std::string_view kBegin = "`fulmar ";
    for (std::size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at)) {
        const std::size_t begin = at + kBegin.size();
        const std::size_t end = text.find('`', begin);
        if (end == std::string::npos) {
            break;
        }
        at = end + 1;
        const std::string_view command = std::string_view(text).substr(begin, end - begin);
        if (needs_it(command)) {
            const std::size_t options_end = command.find(" -- ");
            text.insert(options_end < command.find('\'') ? begin + options_end : end, option);
            at += option.size();
        }
    }
    return text;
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
    // A backquote would seem to end the command.
    const bool needs_escapes = base::printable(text) != text || text.find('`') != std::string_view::npos;
    std::string escaped;
    for (const char each : text) {
        escaped += each == '\''                    ? (needs_escapes ? "\\'" : "'\\''")
                   : each == '`'                   ? "\\x60"
                   : each == '\\' && needs_escapes ? "\\\\"
                                                   : std::string(1, each);
    }
    return needs_escapes ? "$'" + base::printable(escaped) + "'" : "'" + escaped + "'";
}

bool Remedy::names_member() const {
    return std::ranges::any_of(
        options, [](const std::string& each) { return each == "--dir" || each == "--members"; });
}

void Remedy::log_in(std::string_view file) {
    options.emplace_back("--credentials-file");
    options.emplace_back(file.empty() ? kSomeLogin : file);
}

std::string command_line(const Remedy& remedy, std::string_view dir) {
    const auto joined = [](const std::vector<std::string>& words) {
        std::string text;
        for (const std::string& word : words) {
            text += " " + shell_word(word);
        }
        return text;
    };
    const std::string options =
        joined(remedy.options) + (dir.empty() || remedy.names_member() ? "" : " --dir " + shell_word(dir));
    // A name that begins with a dash would be taken for an option.
    const bool has_dash =
        std::ranges::any_of(remedy.arguments, [](const std::string& each) { return each.starts_with('-'); });
    return "fulmar " + remedy.verb +
           (has_dash ? options + " --" + joined(remedy.arguments) : joined(remedy.arguments) + options);
}

std::string advised(const Remedy& remedy, std::string_view dir) {
    return "`" + command_line(remedy, dir) + "`";
}

std::string with_directory(std::string text, std::string_view dir) {
    return with_option(
        std::move(text), " --dir " + shell_word(dir.empty() ? kSomeDirectory : dir), lacks_member);
}

std::string with_members(std::string text, const std::string& options) {
    return with_option(std::move(text), " " + options,
        [](std::string_view command) { return lacks_member(command) && !command.starts_with("errors"); });
}

std::string with_login(std::string text) {
    return with_option(std::move(text), " --credentials-file " + std::string(kSomeLogin),
        [](std::string_view command) { return command.find(" --members ") != std::string_view::npos; });
}

std::string with_archive_directory(std::string text, std::string_view dir) {
    return with_option(std::move(text), " --archive-dir " + shell_word(dir), [dir](std::string_view command) {
        // A replication passes on the errors of its source, which name that archive's directory.
        return !dir.empty() && command.starts_with("archive repair") &&
               command.find(" --archive-dir ") == std::string_view::npos;
    });
}

}  // namespace fulmar::config
