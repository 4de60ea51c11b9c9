/// An application's build as a host runs it (lib/decisions/0113).
/// threads: one; blocks on files and on the program.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/fulmar/site/folder.h"

namespace fulmar::site {

using Files = std::map<std::string, Blob>;

struct Executable {
    /// It has the form that Site::put_build() takes.
    Files files;
    /// These are what the program gives to follow().
    std::string application{};
    std::uint32_t version = 0;
};

/// Reads files and folders that are to lie beside a program, under their last names.
[[nodiscard]] Result<Files> read_data_files(const std::vector<std::string>& paths, const Folder& site);

/// Reads a binary, a script, a zipapp or a jar, and runs it to learn what it is. The last two get a line that
/// names their interpreter. It runs in a folder with just the data files, as on a host. Its
/// errors are shown unless it is quiet.
[[nodiscard]] Result<Executable> read_executable(
    const std::string& path, const Files& data, const Folder& site, bool is_quiet = false);

}  // namespace fulmar::site
