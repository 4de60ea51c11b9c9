/// A tap stands between a member and its files. It follows the writes of the log, and may drop them.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>

#include "port/storage.h"

namespace fulmar::perf::own_core {

/// What a tap has seen. Both positions advance only over bytes that follow each other without a gap.
struct LogWrites {
    std::int64_t stored = 0;  ///< The member has handed its log to the storage up to here.
    std::int64_t summed = 0;  ///< It has written checksums for its log up to here.
    /// The tap computes a sample of those checksums again, and counts the outcomes.
    std::int64_t right_sums = 0;
    std::int64_t wrong_sums = 0;
    bool drops = false;  ///< Syncs and changes of the log's files complete at once, and do nothing.
    bool has_read_dropped = false;  ///< The member has opened a file whose writes may have been dropped.

    /// If it is set, it gets each block of whole frames.
    std::function<void(std::span<const std::byte>)> on_frames;
};

std::unique_ptr<port::Storage> tap(std::unique_ptr<port::Storage> files, LogWrites& writes);

}  // namespace fulmar::perf::own_core
