/// The files that the build puts into the tool, for `fulmar new` and `fulmar init`.
/// threads: constants.
#pragma once

#include <string_view>

namespace fulmar::cli {

/// Returns the file of that name, without its folder.
[[nodiscard]] std::string_view embedded(std::string_view name);

}  // namespace fulmar::cli
