/// Finds the newest log in a member's directory from which the applications can start. For a learner that
/// was catching up, that may be the first part of its log, or its old copy (lib/decisions/0154).
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <memory>
#include <string>

#include "apps/fulmar/archive_storage.h"
#include "apps/fulmar/cluster/survivor.h"
#include "cluster/directory_marks.h"
#include "cluster_log/log_opening.h"

namespace fulmar::cli {

struct BestCopy {
    Survivor log;
    std::string folder;  ///< that has its files
    cluster::DirectoryMarks marks;
    bool is_older = false;  ///< It is not all of the member's present log.
    bool is_old_copy = false;
};

[[nodiscard]] Result<cluster::DirectoryMarks> read_marks(const std::string& dir);
/// Returns the whole log if no part of the directory is usable. It changes nothing.
[[nodiscard]] Result<BestCopy> find_best_copy(const std::string& dir);

// The caller of these has the directory's lock.

/// Finishes a move of the old copy that a crash has interrupted.
[[nodiscard]] Status settle_directory(const std::string& dir);
/// Makes the copy the member's log, and opens that.
[[nodiscard]] Result<std::unique_ptr<cluster::LogOpening>> open_copy(
    ArchiveStorage& storage, const BestCopy& copy);
/// The same, and it closes the log again.
[[nodiscard]] Status go_back_to(const std::string& dir, const BestCopy& copy);

}  // namespace fulmar::cli
