/// The files from which a site is made: those in files/, and the package's units.
/// threads: pure functions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "apps/fulmar/embedded.h"

namespace fulmar::site {

/// A file of settings begins with one of these. The `install` of a released folder compares the first line,
/// and so refuses a machine that today's deploy has taken over.
inline constexpr std::string_view kRenderedHead = "# Rendered from site.toml";
inline constexpr std::string_view kReleasedHead = "# Written by `fulmar init`";

[[nodiscard]] inline std::string replaced(std::string text, std::string_view former, std::string_view next) {
    for (std::size_t at = text.find(former); at != std::string::npos;
         at = text.find(former, at + next.size())) {
        text.replace(at, former.size(), next);
    }
    return text;
}

/// Returns the file of that name, with each value in place of its `@KEY@`.
[[nodiscard]] inline std::string filled(
    std::string_view name, std::initializer_list<std::pair<std::string_view, std::string>> values) {
    std::string text(cli::embedded(name));
    for (const auto& [key, value] : values) {
        text = replaced(std::move(text), "@" + std::string(key) + "@", value);
    }
    return text;
}

}  // namespace fulmar::site
