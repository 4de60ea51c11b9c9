/// The log in a member's directory: its segments, as far as their checksums cover them, and what only its
/// write-ahead ring holds. The member may be running.
/// threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "apps/fulmar/archive_directory.h"
#include "apps/fulmar/archive_storage.h"
#include "cluster_log/frame_reader.h"
#include "cluster_log/ring_reading.h"

namespace fulmar::cli {

/// What to do about a wrong directory.
inline constexpr std::string_view kMemberAdvice = "name a member's directory: `dir` of its configuration";

/// Returns the ring's part of the log, which may be empty. It begins where the segments end.
///
/// The segments of a log that was not stopped end at the first block without a matching checksum. A copy of a
/// running member has such blocks whenever the file of checksums was copied before its segment.
/// errors: the log cannot be read, or is damaged before its end.
[[nodiscard]] Result<cluster::RingTail> read_log_tail(ArchiveStorage& storage,
    const ArchiveDirectory& directory, const archive::Recording& log, const archive::SegmentShape& shape);
/// The same for a caller that does not ask where the segments end. Nothing is read if no ring is in use.
[[nodiscard]] Result<cluster::RingTail> read_ring(const std::string& dir, const ArchiveDirectory& directory);

/// A FrameReader that goes on in the ring's part of the log.
class MemberFrames {
  public:
    /// `tail` is from read_log_tail(), and outlives it.
    MemberFrames(
        archive::StorageHub& hub, const cluster::FrameReader::Subject& subject, const cluster::RingTail& tail)
        : segments_(hub, subject), tail_(tail), position_(subject.position) {}

    /// `limit` is the end of a frame.
    void poll(Instant now, std::int64_t limit);
    [[nodiscard]] cluster::FrameReader::Frame peek(std::int64_t limit);
    void pass(const cluster::FrameReader::Frame& frame);
    [[nodiscard]] std::int64_t position() const { return position_; }

    [[nodiscard]] bool close() { return segments_.close(); }
    [[nodiscard]] const std::optional<Error>& error() const { return segments_.error(); }

  private:
    cluster::FrameReader segments_;
    const cluster::RingTail& tail_;
    std::int64_t position_;
};

}  // namespace fulmar::cli
