#include "apps/fulmar/member_log.h"

#include <fmt/core.h>
#include <utility>

#include "archive/recording_recovery.h"

namespace fulmar::cli {

Result<std::int64_t> recorded_end(ArchiveStorage& storage, const ArchiveDirectory& directory,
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

}  // namespace fulmar::cli
