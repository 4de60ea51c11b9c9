/// The log in a member's directory, as far as its checksums vouch for it. The member may be running.
/// threads: one.
#pragma once

#include <cstdint>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"

namespace fulmar::cli {

/// A log that was not stopped ends at the first block without a matching checksum. A copy of a running member
/// has such blocks whenever the file of checksums was copied before its segment.
/// errors: the log cannot be read, or is damaged before its end.
[[nodiscard]] Result<std::int64_t> recorded_end(ArchiveStorage& storage, const ArchiveDirectory& directory,
    const archive::Recording& log, const archive::SegmentShape& shape);

}  // namespace fulmar::cli
