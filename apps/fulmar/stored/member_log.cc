#include "apps/fulmar/stored/member_log.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "archive/recording_recovery.h"
#include "wire/frame.h"

namespace fulmar::cli {

namespace {

Result<std::int64_t> segments_end(ArchiveStorage& storage, const ArchiveDirectory& directory,
    const archive::Recording& log, const archive::SegmentShape& shape) {
    if (log.stop_position != archive::kNullValue) {
        return log.stop_position;
    }
    archive::RecordingRecovery::Subject subject{.recording_id = log.id,
        .shape = shape,
        .start_position = log.start_position,
        .session_id = log.session_id,
        .is_dry_run = true};
    for (const SegmentFile& segment : directory.segments(log.id)) {
        if (segment.base + shape.segment_length > log.start_position) {
            subject.bases.push_back(segment.base);
        }
    }
    archive::RecordingRecovery recovery(storage.hub(), std::move(subject));
    storage.run(recovery);
    if (recovery.error()) {
        return Unexpected{*recovery.error()};
    }
    if (!recovery.damages().empty()) {
        const archive::Damage& damage = recovery.damages().front();
        return fail(
            ErrorCode::kGeneric, fmt::format("from {} to {}, {}", damage.begin, damage.end, damage.why));
    }
    return recovery.stop_position();
}

}  // namespace

Result<cluster::RingTail> read_log_tail(ArchiveStorage& storage, const ArchiveDirectory& directory,
    const archive::Recording& log, const archive::SegmentShape& shape) {
    // The ring is read first, so that the segments of a running member have all that it calls durable.
    cluster::RingReading ring(storage.hub(), shape, directory.catalog().ring_generation());
    storage.run(ring);
    // A running member may fill slots of a sidecar that were just read as empty, which looks like damage.
    for (int attempt = 1;; ++attempt) {
        FULMAR_TRY(listed, directory.listed_again());
        const Result<std::int64_t> end = segments_end(storage, listed, log, shape);
        if (end) {
            return ring.tail_after(*end);
        }
        if (attempt == archive::kReadAttempts) {
            return Unexpected{end.error()};
        }
    }
}

Result<cluster::RingTail> read_ring(const std::string& dir, const ArchiveDirectory& directory) {
    if (directory.catalog().ring_generation() == 0) {
        return cluster::RingTail{};
    }
    const archive::Recording log = directory.catalog().at(0);
    FULMAR_TRY(shape, archive::SegmentShape::of(log));
    FULMAR_TRY(storage, ArchiveStorage::open(dir, true));
    return read_log_tail(storage, directory, log, shape);
}

void MemberFrames::poll(Instant now, std::int64_t limit) {
    if (const std::int64_t end = std::min(limit, tail_.begin); position_ < end) {
        (void)segments_.poll(now, {.until = end, .recorded = end});
    }
}

cluster::FrameReader::Frame MemberFrames::peek(std::int64_t limit) {
    if (position_ < tail_.begin) {
        return segments_.peek(std::min(limit, tail_.begin));
    }
    if (position_ >= std::min(limit, tail_.end())) {
        return {};
    }
    const std::span<const std::byte> frame = tail_.frame_at(position_);
    return {.bytes = frame, .length = std::ssize(frame), .is_padding = wire::is_padding(frame.data())};
}

void MemberFrames::pass(const cluster::FrameReader::Frame& frame) {
    segments_.pass(frame);
    position_ += frame.length;
}

}  // namespace fulmar::cli
