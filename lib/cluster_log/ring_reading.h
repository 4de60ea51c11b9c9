/// Reads a member's write-ahead ring, and finds what it holds behind the end of the segments.
///
/// A record that is bad or missing ends the log, since it was being written when the power failed. If another
/// record says that it was durable, that is damage.
/// threads: as StorageTask.  errors: the file is gone, has another length, or cannot be read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "archive/segment.h"
#include "archive/storage_task.h"
#include "cluster_log/ring_format.h"
#include "fulmar/result.h"

namespace fulmar::cluster {

/// Whole frames that follow those of the segments. Padding has its whole length.
struct RingTail {
    std::int64_t begin = 0;
    std::vector<std::byte> bytes{};

    [[nodiscard]] std::int64_t end() const { return begin + std::ssize(bytes); }
    /// `position` is where a frame begins.
    [[nodiscard]] std::span<const std::byte> frame_at(std::int64_t position) const;
};

class RingReading final : public archive::StorageTask {
  public:
    /// `generation` is the catalog's. If it is 0, nothing is read, and the ring holds nothing.
    RingReading(archive::StorageHub& hub, const archive::SegmentShape& shape, std::int64_t generation);

    /// When done: returns what follows `position`, the end of the segments.  errors: error(), and damage.
    [[nodiscard]] Result<RingTail> tail_after(std::int64_t position) const;

  private:
    enum class State : std::uint8_t { kOpen, kRead, kClose };
    struct Record {
        RingHeader header;
        std::vector<std::byte> bytes;
    };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void on_opened(const port::StorageCompletion& completion);
    /// Returns whether every record has been read whole, or is empty.
    [[nodiscard]] bool take_records();
    [[nodiscard]] Status keep_whole_frames(RingTail& tail) const;

    const archive::SegmentShape shape_;
    const std::int64_t generation_;
    State state_ = State::kOpen;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::vector<std::byte> content_;
    int attempts_ = 0;
    int read_errors_ = 0;
    std::vector<bool> is_known_;   // of each record in the file
    std::vector<Record> records_;  // of the generation; by position when done
};

}  // namespace fulmar::cluster
