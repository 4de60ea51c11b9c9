/// The options, parameters and descriptors of an ArchiveClient.
/// threads: values, no sharing.  units: positions and lengths in bytes, timestamps in ms since 1970.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/archive/codes.h"
#include "fulmar/counters_reader.h"
#include "fulmar/credentials.h"
#include "fulmar/time.h"

namespace fulmar {

/// Stands for no position, length or timestamp.
inline constexpr std::int64_t kNullPosition = -1;
/// Stands for no recording.
inline constexpr std::int64_t kNullRecordingId = -1;
/// As a replay's length: replays everything, and then follows an active recording.
inline constexpr std::int64_t kReplayAllAndFollow = -1;
/// As a replay's length: replays what is recorded now, and ends.
inline constexpr std::int64_t kReplayAllAndStop = -2;

/// A recording as the archive's catalog describes it.
struct RecordingDescriptor {
    std::int64_t control_session_id = 0;           ///< the session that has asked
    std::int64_t correlation_id = 0;               ///< the request that has asked
    std::int64_t recording_id = kNullRecordingId;  ///< the recording's id in the catalog
    std::int64_t start_timestamp = -1;             ///< when the recording began
    std::int64_t stop_timestamp = -1;              ///< -1 while it is active
    std::int64_t start_position = 0;               ///< the lowest position that it holds
    std::int64_t stop_position = kNullPosition;    ///< kNullPosition while it is active
    std::int32_t initial_term_id = 0;              ///< of the recorded stream
    std::int32_t segment_file_length = 0;          ///< of each of the recording's files
    std::int32_t term_buffer_length = 0;           ///< of the recorded stream
    std::int32_t mtu_length = 0;                   ///< of the recorded stream
    std::int32_t session_id = 0;                   ///< of the recorded stream
    std::int32_t stream_id = 0;                    ///< of the recorded stream
    std::string stripped_channel;                  ///< what the archive subscribes to
    std::string original_channel;                  ///< what the request said
    std::string source_identity;                   ///< the publisher's `address:port`, or `aeron:ipc`
    /// Describes the damage that the archive has found in the recording. It is empty if there is none, or if
    /// the archive does not report damage.
    std::string damage;

    /// Whether the archive is still recording it.
    [[nodiscard]] bool is_active() const { return stop_position == kNullPosition; }
};

/// A subscription of the archive that records what comes.
struct RecordingSubscription {
    std::int64_t subscription_id = -1;  ///< for ArchiveClient::stop_recording()
    std::int32_t stream_id = 0;         ///< the recorded stream
    std::string stripped_channel;       ///< what the archive subscribes to
};

/// Something happened to a recording that a request of this session caused.
struct RecordingSignalEvent {
    std::int64_t correlation_id = -1;                  ///< of the request, or the id of the replication
    std::int64_t recording_id = kNullRecordingId;      ///< the recording that it is about
    std::int64_t subscription_id = -1;                 ///< the archive's subscription that records it
    std::int64_t position = kNullPosition;             ///< the recording's position at the event
    RecordingSignal signal = RecordingSignal::kStart;  ///< what has happened
};

/// How an ArchiveClient reaches its archive.
struct ArchiveClientOptions {
    /// Where the archive takes requests: `aeron:udp?endpoint=archive:8010`, or `aeron:ipc` on its own driver.
    std::string control_request_channel;
    std::int32_t control_request_stream_id = 10;  ///< the stream on which the archive takes requests
    /// Where it sends responses; the endpoint must be ours as the archive sees it, port 0 takes a free one.
    /// Empty: `aeron:ipc` beside an IPC request channel, else a free port of the address that reaches the
    /// archive. With `control-mode=response` responses come back the way that requests go.
    std::string control_response_channel;
    std::int32_t control_response_stream_id = 20;  ///< the stream on which responses arrive
    /// The time limit for connecting, and for each request.
    Duration message_timeout = seconds(10);
    /// The term length of the control streams, unless their channels set one.
    std::int32_t control_term_length = 64 * 1024;
    std::int32_t control_mtu = 0;        ///< the MTU of the control streams; 0: the driver's
    bool is_control_term_sparse = true;  ///< whether their memory is allocated only on use
    /// Shown in the archive's counters; at most 100 characters.
    std::string client_name;
    CredentialsSupplier credentials;  ///< the login; default: none

    // Handlers run inside poll and the waiting functions. They may use the async_ functions.
    /// Receives the signals of recordings that this session has caused.
    std::function<void(const RecordingSignalEvent&)> on_signal;
    /// Errors that answer no request that waits, broken responses, and the end of the session.
    std::function<void(const ArchiveError&)> on_error;
};

/// Which part of a recording is replayed, and how.
struct ReplayParams {
    std::int64_t position = kNullPosition;      ///< to begin at; kNullPosition: the recording's start
    std::int64_t length = kReplayAllAndFollow;  ///< in bytes, or kReplayAllAndFollow or kReplayAllAndStop
    /// A counter of the archive's driver whose value the replay never passes.
    std::int32_t bounding_limit_counter_id = kNullCounterId;
    std::int32_t file_io_max_length = -1;  ///< most bytes per read; -1: the archive's own
    /// Needed by start_replay with a response channel only: the subscription that the replay shall come to.
    std::int64_t subscription_registration_id = -1;
};

/// How ArchiveClient::replicate() copies a recording.
struct ReplicationParams {
    std::int64_t stop_position = kNullPosition;        ///< kNullPosition: the source's, or follow it
    std::int64_t dst_recording_id = kNullRecordingId;  ///< to go on with; kNullRecordingId: make a new one
    std::string live_destination;                      ///< where to join the live stream; empty: replay only
    std::string replication_channel;                   ///< empty: the archive's own
    std::string src_response_channel;                  ///< empty: the archive's own
    std::int64_t channel_tag_id = -1;       ///< the tag of the replication's channel; -1: the archive chooses
    std::int64_t subscription_tag_id = -1;  ///< the tag of its subscription; -1: the archive chooses
    std::int32_t file_io_max_length = -1;   ///< most bytes per read; -1: the archive's own
    std::int32_t replication_session_id = -1;    ///< the session id of the replay; -1: the default
    std::vector<std::byte> encoded_credentials;  ///< for the session with the source
};

}  // namespace fulmar
