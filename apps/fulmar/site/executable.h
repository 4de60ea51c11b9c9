/// An application's build as the one file that a host runs (lib/decisions/0113).
/// threads: one; blocks on files and on the program.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <string>

#include "apps/fulmar/site/folder.h"

namespace fulmar::site {

struct Executable {
    std::string bytes;
    /// These are what the program gives to follow().
    std::string application{};
    std::uint32_t version = 0;
};

/// Reads a binary, a script, a zipapp or a jar, and runs it to learn what it is. The last two get a line that
/// names their interpreter. All but a binary are run as a copy in an empty folder, as on a host.
[[nodiscard]] Result<Executable> read_executable(const std::string& path, const Folder& site);

}  // namespace fulmar::site
