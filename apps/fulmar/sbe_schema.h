/// Schema files for the sbe verbs.
#pragma once

#include <string>

#include "fulmar/result.h"
#include "fulmar/sbe/ir.h"

namespace fulmar::cli {

/// A schema with the files it includes: relative to the file that names them, on this machine. `-` is stdin.
/// errors: kGeneric, as read_xml.
[[nodiscard]] Result<sbe::ir::Schema> read_schema(const std::string& path);

}  // namespace fulmar::cli
