/// The files from which a site is made: those in files/, and the package's units.
/// threads: pure functions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "apps/fulmar/embedded.h"

namespace fulmar::site {

/// Returns the file of that name, with each value in place of its `@KEY@`.
[[nodiscard]] inline std::string filled(
    std::string_view name, std::initializer_list<std::pair<std::string_view, std::string>> values) {
    std::string text(cli::embedded(name));
    for (const auto& [key, value] : values) {
        const std::string mark = "@" + std::string(key) + "@";
        for (std::size_t at = text.find(mark); at != std::string::npos;
             at = text.find(mark, at + value.size())) {
            text.replace(at, mark.size(), value);
        }
    }
    return text;
}

}  // namespace fulmar::site
