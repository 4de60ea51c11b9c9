/// Tells this program's build from others.
/// threads: any.
#pragma once

#include <string>

namespace fulmar::drivers {

/// Returns `PROGRAM on LIBRARIES`, with a digest for each. A file counts by the build id that its linker has
/// given it, or else by the length and the time of its file.
[[nodiscard]] std::string build_identity();

}  // namespace fulmar::drivers
