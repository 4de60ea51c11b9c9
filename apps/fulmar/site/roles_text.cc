#include "apps/fulmar/site/roles_text.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>
#include <sstream>

#include "config/text.h"
#include "secure/roles.h"

namespace fulmar::site {

std::vector<std::string> words_in(const std::string& line) {
    std::istringstream stream(config::to_lower(line.substr(0, line.find('#'))));
    return {std::istream_iterator<std::string>(stream), {}};
}

Denials denials_in(const std::string& roles) {
    Denials peers;
    for (const std::string& line : lines_of(roles)) {
        if (const Words words = words_in(line); !words.empty() && words[0] == "deny") {
            peers.insert(words.begin() + 1, words.end());
        }
    }
    // A damaged file must not spread a word that every driver would reject.
    std::erase_if(
        peers, [](const std::string& peer) { return !secure::Roles::parse("reader *\ndeny " + peer); });
    return peers;
}

std::string without_denials(const std::string& roles) {
    std::string grants;
    for (const std::string& line : lines_of(roles)) {
        const Words words = words_in(line);
        grants += !words.empty() && words[0] == "deny" && secure::Roles::parse("reader *\n" + line)
                      ? ""
                      : line + "\n";
    }
    return grants;
}

std::string with_denial(const std::string& roles, const std::string& peer, bool is_denied) {
    std::string text;
    for (const std::string& line : lines_of(roles)) {
        std::vector<std::string> words = words_in(line);
        if (words.empty() || words[0] != "deny" || std::erase(words, peer) == 0) {
            text += line + "\n";
        } else if (is_denied) {
            return roles;
        } else if (words.size() > 1) {
            text += fmt::format("{}\n", fmt::join(words, " "));
        }
    }
    return is_denied ? text + "deny " + peer + "\n" : text;
}

std::string with_denials(std::string roles, const Denials& peers, bool are_denied) {
    for (const std::string& peer : peers) {
        roles = with_denial(roles, peer, are_denied);
    }
    return roles;
}

std::string with_tenants(const std::string& roles, const std::string& pattern) {
    const std::vector<std::string> grant{"tenant", pattern};
    std::vector<std::string> lines = lines_of(roles);
    if (std::ranges::find(lines, grant, words_in) != lines.end()) {
        return roles;
    }
    lines.insert(std::ranges::find_if(lines, [](const std::string& line) { return !words_in(line).empty(); }),
        "tenant   " + pattern);
    return fmt::format("{}\n", fmt::join(lines, "\n"));
}

}  // namespace fulmar::site
