/// The directories of inline drivers that were given none: `/dev/shm/fulmar-PID`, and `fulmar-PID-N` for
/// further drivers of one process. A driver removes its own when it ends, and the next start removes those of
/// processes that were killed.
/// threads: any; blocks on the file system.
#pragma once

#include <string>

namespace fulmar::drivers {

/// Returns a directory that no other driver has, after removing the abandoned ones.
[[nodiscard]] std::string new_inline_directory(const std::string& log_dir);

/// Removes this user's directories in `parent` whose process is gone, and their logs in `log_dir` unless that
/// is empty. A directory that only has such a name stays.
void remove_abandoned_directories(const std::string& parent, const std::string& log_dir);

}  // namespace fulmar::drivers
