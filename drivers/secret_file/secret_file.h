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

/// From now on the process writes no core file, unless FULMAR_CORE_WITH_KEYS is 1 (lib/decisions/0124). Call
/// it before the process reads or makes a key.
void keep_keys_out_of_core_files();
/// Lets that function also close the process to debuggers and to readers of /proc. Only Fulmar's own programs
/// call this, because a user's program may need both.
void allow_locking_process();

/// The whole file as UTF-8, without a byte-order mark; a pipe, such as a shell makes of a command, until its
/// end.
/// errors: kGeneric, one line: others can read it, and the command that mends it; it cannot be read; it is
/// too long.
[[nodiscard]] Result<std::string> read_secret_file(const std::string& path, Readers readers);
/// The same for a key, or for the secrets that a server accepts. It calls keep_keys_out_of_core_files().
[[nodiscard]] Result<std::string> read_key_file(const std::string& path, Readers readers);

}  // namespace fulmar::drivers
