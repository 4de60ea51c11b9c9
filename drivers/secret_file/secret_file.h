/// Text files with secrets in them.
/// threads: blocks on the file.
#pragma once

#include <cstdint>
#include <string>

#include "fulmar/result.h"

namespace fulmar::drivers {

/// Who else may be able to read it. kOwner also allows a file that was handed to this process: one that the
/// process cannot write to, and whose group is the process's or root's. kEverybody is for a file without
/// secrets.
enum class Readers : std::uint8_t { kOwner, kOwnerAndGroup, kEverybody };

/// The whole file as UTF-8, without a byte-order mark; a pipe, such as a shell makes of a command, until its
/// end.
/// errors: kGeneric, one line: others can read it, and the command that mends it; it cannot be read; it is
/// too long.
[[nodiscard]] Result<std::string> read_secret_file(const std::string& path, Readers readers);

}  // namespace fulmar::drivers
