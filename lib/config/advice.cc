#include "config/advice.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "base/printable.h"

namespace fulmar::config {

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

std::string shell_words(const std::vector<std::string>& words) {
    std::string text;
    for (const std::string& word : words) {
        text += " " + shell_word(word);
    }
    return text;
}

bool Remedy::has_option(std::string_view option) const {
    return std::ranges::find(options, option) != options.end();
}

bool Remedy::lacks_member() const {
    constexpr std::array<std::string_view, 5> kReadFiles{
        "cluster log", "cluster verify", "cluster recover", "sequencer log", "sequencer tape"};
    return (verb.starts_with("cluster ") || verb.starts_with("sequencer ")) &&
           std::ranges::find(kReadFiles, verb) == kReadFiles.end() && !names_member();
}

void Remedy::log_in(std::string_view file) {
    options.emplace_back("--credentials-file");
    options.emplace_back(file.empty() ? kSomeLogin : file);
}

std::string command_line(const Remedy& remedy, std::string_view dir) {
    const std::string options = shell_words(remedy.options) +
                                (dir.empty() || remedy.names_member() ? "" : " --dir " + shell_word(dir));
    // A name that begins with a dash would be taken for an option.
    const bool has_dash =
        std::ranges::any_of(remedy.arguments, [](const std::string& each) { return each.starts_with('-'); });
    return "fulmar " + remedy.verb +
           (has_dash ? options + " --" + shell_words(remedy.arguments)
                     : shell_words(remedy.arguments) + options);
}

std::string advised(const Remedy& remedy, std::string_view dir) {
    return "`" + command_line(remedy, dir) + "`";
}

}  // namespace fulmar::config
