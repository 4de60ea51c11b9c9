/// Counters by which tools and clients see an archive. Keys and labels are a contract with Aeron's clients:
/// they find a recording by the key of its position counter.
/// threads: the conductor's.  source: Aeron 1.53, archive counters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "archive/catalog.h"
#include "client/pending_counter.h"
#include "fulmar/client.h"

namespace fulmar::archive {

using client::PendingCounter;

namespace counter_type {
inline constexpr std::int32_t kRecordingPosition = 100;
inline constexpr std::int32_t kErrors = 101;
inline constexpr std::int32_t kControlSessions = 102;
inline constexpr std::int32_t kMaxCycleTime = 103;
inline constexpr std::int32_t kCycleTimeExceeded = 104;
inline constexpr std::int32_t kMaxWriteTime = 105;
inline constexpr std::int32_t kTotalWriteBytes = 106;
inline constexpr std::int32_t kTotalWriteTime = 107;
inline constexpr std::int32_t kMaxReadTime = 108;
inline constexpr std::int32_t kTotalReadBytes = 109;
inline constexpr std::int32_t kTotalReadTime = 110;
inline constexpr std::int32_t kRecordingSessions = 111;
inline constexpr std::int32_t kReplaySessions = 112;
inline constexpr std::int32_t kControlSession = 113;
/// Ours: how far a recording is written, where the other one tells how far it is durable.
inline constexpr std::int32_t kRecordingWritten = 7200;
/// Ours: the bytes that are free for the archive's directory, or -1 if the file system does not say.
inline constexpr std::int32_t kFreeSpace = 7201;
/// Ours: the recordings in which the start or a replay has found damage.
inline constexpr std::int32_t kDamagedRecordings = 7202;
/// Ours: the recordings that had segments but no entry in the catalog when the archive started.
inline constexpr std::int32_t kUnlistedRecordings = 7203;
/// Ours, for each topic. The label has `topic=NAME`. A detached recording has only the first.
inline constexpr std::int32_t kTopicUnrecorded = 7204;
inline constexpr std::int32_t kTopicBytes = 7205;
inline constexpr std::int32_t kTopicOldestMs = 7206;
inline constexpr std::int32_t kTopicNewestMs = 7207;
inline constexpr std::int32_t kTopicReaders = 7208;
inline constexpr std::int32_t kTopicGaps = 7209;
}  // namespace counter_type

[[nodiscard]] PendingCounter recording_position_counter(
    Client& client, const Recording& recording, std::int64_t archive_id);
[[nodiscard]] PendingCounter recording_written_counter(
    Client& client, const Recording& recording, std::int64_t archive_id);
/// One of the archive as a whole.
[[nodiscard]] PendingCounter archive_counter(
    Client& client, std::int32_t type_id, std::string_view label, std::int64_t archive_id);
/// Of errors; its label tells the archive's version too.
[[nodiscard]] PendingCounter archive_errors_counter(Client& client, std::int64_t archive_id);
/// The key has the archive's id, and then the free bytes at or below which new recordings are refused.
[[nodiscard]] PendingCounter free_space_counter(
    Client& client, std::int64_t archive_id, std::int64_t threshold);
[[nodiscard]] PendingCounter control_session_counter(
    Client& client, std::int64_t control_session_id, std::string_view who, std::int64_t archive_id);

}  // namespace fulmar::archive
