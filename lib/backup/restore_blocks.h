/// The log on its way from a backup into the new members' files. It cuts frames into the blocks that a
/// LogStore takes, and keeps each block until all members have written it.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "archive/segment.h"
#include "fulmar/result.h"

namespace fulmar::backup {

class RestoreBlocks {
  public:
    RestoreBlocks(const archive::SegmentShape& shape, std::int64_t position)
        : shape_(shape), end_(position), released_(position) {}

    /// Takes the whole frames that follow those before.  errors: a frame is not one of this log's shape.
    [[nodiscard]] Status add(std::span<const std::byte> frames);
    /// Makes the last frames available, although their block is not full.
    void flush();
    /// Whether more should be added now.
    [[nodiscard]] bool has_room() const { return end_ - released_ < kHeldMax; }
    [[nodiscard]] std::int64_t end() const { return end_; }

    /// Returns the block that begins at `position`, or nothing if it is not complete yet. Its bytes stay
    /// until it is released.
    [[nodiscard]] std::span<const std::byte> block_at(std::int64_t position) const;
    /// Forgets the blocks that end at or before `position`.
    void release(std::int64_t position);

  private:
    /// A reader checks a whole block to read any byte of it.
    static constexpr std::size_t kBlockMax = 256 * 1024;
    static constexpr std::int64_t kHeldMax = 8 * 1024 * 1024;

    struct Block {
        std::int64_t position = 0;
        std::vector<std::byte> bytes;
    };

    const archive::SegmentShape shape_;
    std::int64_t end_;
    std::int64_t released_;
    std::deque<Block> blocks_;
    std::vector<std::byte> open_;  // ends at end_
};

}  // namespace fulmar::backup
