/// Reads SBE schemas from files, for the tool and for the C library.
/// threads: any; blocks on files.  errors: kGeneric, with the path and why.
#pragma once

#include <string>

#include "fulmar/result.h"
#include "fulmar/sbe/ir.h"

namespace fulmar::drivers {

/// Parses the text of the file `path`. It may include files, each relative to the one that names it.
[[nodiscard]] Result<sbe::ir::Schema> parse_schema_file(const std::string& text, const std::string& path);
[[nodiscard]] Result<sbe::ir::Schema> read_schema_file(const std::string& path);

}  // namespace fulmar::drivers
