/// Reads SBE schemas from files, for the tool and for the C library.
/// threads: any; blocks on files.  errors: kGeneric, with the path and why.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <string>

#include "fulmar/result.h"
#include "fulmar/sbe/ir.h"

namespace fulmar::drivers {

/// Reads to the end, or until it has more than `limit` bytes. Errors call the stream `name`.
[[nodiscard]] Result<std::string> read_to_end(
    std::FILE* stream, const std::string& name, std::size_t limit = SIZE_MAX);
[[nodiscard]] Result<std::string> read_to_end(const std::string& path, std::size_t limit = SIZE_MAX);

/// Parses the text of the file `path`. It may include files, each relative to the one that names it.
[[nodiscard]] Result<sbe::ir::Schema> parse_schema_file(const std::string& text, const std::string& path);
[[nodiscard]] Result<sbe::ir::Schema> read_schema_file(const std::string& path);

}  // namespace fulmar::drivers
