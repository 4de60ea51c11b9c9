/// The files that the build puts into the tool, for `fulmar new` and `fulmar init`.
/// threads: constants.
#pragma once

#include <span>
#include <string_view>

namespace fulmar::cli {

struct EmbeddedFile {
    std::string_view folder;  ///< the last part of its path
    std::string_view name;
    std::string_view text;
};

[[nodiscard]] std::span<const EmbeddedFile> embedded_files();
/// Returns the text of the first file of that name.
[[nodiscard]] std::string_view embedded(std::string_view name);

/// Whether it is a keyword, or a module of the standard library.
[[nodiscard]] bool is_taken_in_python(std::string_view name);

}  // namespace fulmar::cli
