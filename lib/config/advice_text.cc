#include "config/advice_text.h"

#include <algorithm>
#include <utility>

#include "config/advice.h"

namespace fulmar::config {
namespace {

/// A command as it stands in a text. Its words keep their quotes.
struct WrittenRemedy {
    Remedy remedy;
    std::size_t options_end = 0;  ///< where a further option belongs in the line
};

/// Returns where the word that begins at `at` ends. It knows the quotes of shell_word().
std::size_t end_of_shell_word(std::string_view line, std::size_t at) {
    const bool has_escapes = line.substr(at).starts_with("$'");
    for (bool is_quoted = false; at < line.size() && (is_quoted || line[at] != ' '); ++at) {
        if (line[at] == '\\' && (has_escapes || !is_quoted)) {
            ++at;
        } else if (line[at] == '\'') {
            is_quoted = !is_quoted;
        }
    }
    return std::min(at, line.size());
}

/// Reverses command_line(). `line` is what follows `fulmar `. A verb has at most two words.
WrittenRemedy read_remedy(std::string_view line) {
    WrittenRemedy written{{}, line.size()};
    Remedy& remedy = written.remedy;
    for (std::size_t at = 0, count = 0; at < line.size(); ++count) {
        const std::size_t end = end_of_shell_word(line, at);
        const std::string word(line.substr(at, end - at));
        if (count > 0 && word == "--") {
            written.options_end = at - 1;
            break;
        }
        if (word.starts_with("--") || !remedy.options.empty()) {
            remedy.options.push_back(word);
        } else if (count < 2) {
            remedy.verb += count == 0 ? word : " " + word;
        }
        at = end + 1;
    }
    return written;
}

std::string with_options(std::string text, const std::vector<std::string>& options, const auto& needs_them) {
    constexpr std::string_view kBegin = "`fulmar ";
    const std::string added = shell_words(options);
    for (std::size_t at = text.find(kBegin); at != std::string::npos; at = text.find(kBegin, at)) {
        const std::size_t begin = at + kBegin.size();
        const std::size_t end = text.find('`', begin);
        if (end == std::string::npos) {
            break;
        }
        at = end + 1;
        const WrittenRemedy written = read_remedy(std::string_view(text).substr(begin, end - begin));
        if (needs_them(written.remedy)) {
            text.insert(begin + written.options_end, added);
            at += added.size();
        }
    }
    return text;
}

}  // namespace

std::string with_directory(std::string text, std::string_view dir) {
    return with_options(std::move(text), {"--dir", std::string(dir.empty() ? kSomeDirectory : dir)},
        [](const Remedy& remedy) {
            return remedy.lacks_member() || (remedy.verb == "errors" && !remedy.names_member());
        });
}

std::string with_members(std::string text, const std::vector<std::string>& options) {
    return with_options(std::move(text), options, [](const Remedy& remedy) { return remedy.lacks_member(); });
}

std::string with_login(std::string text) {
    return with_options(std::move(text), {"--credentials-file", std::string(kSomeLogin)},
        [](const Remedy& remedy) { return remedy.has_option("--members"); });
}

std::string with_archive_directory(std::string text, std::string_view dir) {
    return with_options(std::move(text), {"--archive-dir", std::string(dir)}, [dir](const Remedy& remedy) {
        // A replication passes on the errors of its source, which name that archive's directory.
        return !dir.empty() && remedy.verb == "archive repair" && !remedy.has_option("--archive-dir");
    });
}

std::string without_advice(std::string_view text) {
    return std::string(text.substr(0, text.rfind("; ")));
}

}  // namespace fulmar::config
