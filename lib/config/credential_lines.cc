#include "config/credential_lines.h"

#include <algorithm>
#include <cstddef>
#include <set>

namespace fulmar::config {
namespace {

constexpr std::size_t kLineMax = 4096;
constexpr std::string_view kBlanks = " \t";

std::vector<std::string> words_of(std::string_view line) {
    std::vector<std::string> words;
    for (std::size_t at = line.find_first_not_of(kBlanks); at != std::string_view::npos && line[at] != '#';
         at = line.find_first_not_of(kBlanks, at)) {
        const std::size_t end = std::min(line.find_first_of(kBlanks, at), line.size());
        words.emplace_back(line.substr(at, end - at));
        at = end;
    }
    return words;
}

/// Explains why a line has a wrong number of words, without quoting a secret.
std::string why_not(std::string_view line, std::size_t words) {
    if (words > 1) {
        return "the line has " + std::to_string(words) + " words, and a secret cannot contain a blank";
    }
    if (line.find("\xC2\xA0") != std::string_view::npos) {
        return "replace the line's no-break space by a blank";
    }
    return line.find(" #") != std::string_view::npos
               ? "a # after a blank begins a comment, so a secret cannot begin with one"
               : "the line has one word";
}

}  // namespace

Result<std::vector<CredentialLine>> parse_credential_lines(std::string_view text) {
    std::vector<CredentialLine> lines;
    std::set<std::string> shown;
    std::size_t number = 0;
    while (!text.empty()) {
        const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
        const std::string_view line = text.substr(0, end);
        text.remove_prefix(std::min(end + (text.substr(end).starts_with("\r\n") ? 2 : 1), text.size()));
        ++number;
        const std::vector<std::string> words = words_of(line);
        if (words.empty()) {
            continue;
        }
        const std::string where = "line " + std::to_string(number) + ": ";
        if (line.size() > kLineMax) {
            return fail(ErrorCode::kGeneric, where + "more than " + std::to_string(kLineMax) + " characters");
        }
        if (words.size() < 2 || words.size() > 3) {
            return fail(ErrorCode::kGeneric, where + "write PRINCIPAL SECRET or PRINCIPAL SECRET RESPONSE; " +
                                                 why_not(line, words.size()));
        }
        if (words[0].find(':') != std::string::npos) {
            return fail(ErrorCode::kGeneric, where + "a principal may not have a colon");
        }
        CredentialLine entry{
            .principal = words[0], .shown = words[0] + ":" + words[1], .answered = "", .number = number};
        if (words.size() == 3) {
            entry.answered = words[0] + ":" + words[2];
        }
        if (!shown.insert(entry.shown).second) {
            return fail(ErrorCode::kGeneric, where + "this secret of " + words[0] + " is listed twice");
        }
        lines.push_back(std::move(entry));
    }
    return lines;
}

}  // namespace fulmar::config
