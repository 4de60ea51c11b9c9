/// Appends to a recovered log what only its write-ahead ring holds, and syncs it.
///
/// It changes neither the ring nor the catalog, so after a crash the next start does the same again.
/// threads: one owner, which polls the hub too.  errors: error(), one line.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "archive/catalog.h"
#include "archive/recording_writer.h"
#include "cluster_log/ring_reading.h"

namespace fulmar::cluster {

class RingReplay {
  public:
    /// `log` has the stop position that recovery has found, and `generation` is its catalog's.
    RingReplay(archive::StorageHub& hub, const archive::Recording& log, const archive::SegmentShape& shape,
        std::int64_t generation);

    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// The error is about the ring, and not about writing the segments.
    [[nodiscard]] bool is_damaged() const { return error_ && writer_ == nullptr; }
    /// When done well: what was appended.
    [[nodiscard]] const RingTail& tail() const { return tail_; }

  private:
    void begin_writing();
    [[nodiscard]] std::span<const std::byte> block_at(std::int64_t position) const;

    archive::StorageHub& hub_;
    const archive::Recording log_;
    const archive::SegmentShape shape_;
    RingReading reading_;
    RingTail tail_;
    std::unique_ptr<archive::RecordingWriter> writer_;
    bool is_done_ = false;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
