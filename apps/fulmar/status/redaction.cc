#include "apps/fulmar/status/redaction.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace fulmar::cli {
namespace {

/// Returns the longest text of an errno in `text`, or an empty one.
std::string system_words_in(std::string_view text) {
    std::string longest;
    for (int number = 1; number <= EHWPOISON; ++number) {
        std::string words = std::generic_category().message(number);
        if (words.size() > longest.size() && text.find(words) != std::string_view::npos) {
            longest = std::move(words);
        }
    }
    return longest;
}

void redact_figures(health::Trouble& trouble) {
    trouble.figures.erase("reason");
    for (const char* name : {"fault", "text"}) {
        if (const auto figure = trouble.figures.find(name); figure != trouble.figures.end()) {
            figure->second = redacted(figure->second);
        }
    }
}

}  // namespace

std::string redacted(std::string_view error) {
    const std::size_t end = std::min({error.find(": "), error.find(" ("), error.find_first_of("?\"\t\n")});
    if (end == std::string_view::npos) {
        return std::string(error);
    }
    const std::string reason = system_words_in(error.substr(end));
    return std::string(error.substr(0, end)) + " [...]" + (reason.empty() ? "" : " " + reason);
}

void redact(health::Verdict& verdict) {
    if (verdict.cause) {
        redact_figures(verdict.cause->trouble);
    }
    std::ranges::for_each(verdict.others, redact_figures);
}

}  // namespace fulmar::cli
