/// Tells this program's build from others.
/// threads: any.
#pragma once

#include <string>

namespace fulmar::drivers {

/// Returns a digest of the program and its loaded libraries. Each counts by the build id that its linker has
/// given it, or else by the length and the time of its file.
[[nodiscard]] std::string build_identity();

}  // namespace fulmar::drivers
