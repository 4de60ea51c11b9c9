/// Reads a recording's position from the counter that the archive keeps in its driver. This needs no request,
/// and works only for clients of that driver.
/// threads: any; the archive writes on while they read.  source: Aeron archive's rec-pos counter, type 100.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "fulmar/archive/options.h"
#include "fulmar/counters_reader.h"

namespace fulmar {

/// The type id of these counters.
inline constexpr std::int32_t kRecordingPositionTypeId = 100;
/// As an archive id: matches every archive.
inline constexpr std::int64_t kAnyArchive = -1;

/// Finds the counter of an active recording. Several archives may share a driver, so `archive_id` selects
/// one.
[[nodiscard]] std::optional<std::int32_t> find_recording_counter(
    const CountersReader& counters, std::int64_t recording_id, std::int64_t archive_id);
/// Finds the counter of the recording of a session.
[[nodiscard]] std::optional<std::int32_t> find_recording_counter_by_session(
    const CountersReader& counters, std::int32_t session_id, std::int64_t archive_id);

/// One recording's counter. The counter is freed when the recording stops, and may then be reused. So each
/// read checks that it still belongs to the recording.
class RecordingPosition {
  public:
    /// Returns nothing unless the counter belongs to an active recording. `counters` must outlive the result.
    [[nodiscard]] static std::optional<RecordingPosition> open(
        const CountersReader& counters, std::int32_t counter_id);

    /// The counter's id in the driver.
    [[nodiscard]] std::int32_t counter_id() const { return counter_id_; }
    /// The recording's id in the catalog.
    [[nodiscard]] std::int64_t recording_id() const { return recording_id_; }
    /// The session that is recorded.
    [[nodiscard]] std::int32_t session_id() const { return session_id_; }
    /// The archive that records it.
    [[nodiscard]] std::int64_t archive_id() const { return archive_id_; }
    /// `address:port` of the publisher, or `aeron:ipc`; cut at what a key holds.
    [[nodiscard]] const std::string& source_identity() const { return source_identity_; }

    /// Whether the recording has not stopped yet.
    [[nodiscard]] bool is_active() const;
    /// The recording's position, or kNullPosition once it has stopped.
    [[nodiscard]] std::int64_t position() const;

  private:
    RecordingPosition() = default;

    CountersReader counters_;
    std::int32_t counter_id_ = kNullCounterId;
    std::int64_t registration_id_ = 0;
    std::int64_t recording_id_ = kNullRecordingId;
    std::int32_t session_id_ = 0;
    std::int64_t archive_id_ = kAnyArchive;
    std::string source_identity_;
};

}  // namespace fulmar
