/// The client of a Fulmar or Aeron archive. It starts and stops recordings, and replays, lists, copies and
/// truncates them.
///
///     auto archive = ArchiveClient::connect(*client, {.control_request_channel = "aeron:ipc"});
///     (*archive)->start_recording("aeron:ipc", 1001, SourceLocation::kLocal);
///     ...
///     auto replayed = (*archive)->replay(recording_id, "aeron:ipc", 1002, {});
///
/// Each request has two forms. The waiting form waits for the answer for up to `message_timeout`. Meanwhile
/// it polls this object, and in polled mode the media driver's client too. The `async_` form returns an id at
/// once. ArchiveClient::find_response() gives the outcome for that id, while the program polls both clients.
/// threads: one at a time for each ArchiveClient; the media driver's client may have a thread of its own.
/// errors: an ArchiveError has the archive's answer, or the reason why there is none.
/// source: Aeron archive control protocol.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/archive/options.h"
#include "fulmar/archive/topic_summary.h"
#include "fulmar/client.h"

namespace fulmar {

namespace connecting {
template <class Handshake>
class Connector;
}  // namespace connecting

namespace archive_client {
class Handshake;
using Connector = connecting::Connector<Handshake>;
class Session;
}  // namespace archive_client

class ArchiveClient;

/// Receives each recording of a listing.
using RecordingHandler = std::function<void(const RecordingDescriptor&)>;
/// Receives each subscription of a listing.
using RecordingSubscriptionHandler = std::function<void(const RecordingSubscription&)>;

/// A connection attempt that never blocks. Destroying it abandons the attempt.
class AsyncArchiveConnect {
  public:
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit AsyncArchiveConnect(std::unique_ptr<archive_client::Connector> connector);
    ~AsyncArchiveConnect();
    AsyncArchiveConnect(const AsyncArchiveConnect&) = delete;
    AsyncArchiveConnect& operator=(const AsyncArchiveConnect&) = delete;

    /// Advances the attempt. Returns null while it is not complete. Do not poll again after a client or an
    /// error was returned.
    /// errors: kTimeout names the step that has waited too long.
    [[nodiscard]] ArchiveResult<std::unique_ptr<ArchiveClient>> poll();
    /// Describes what the attempt waits for.
    [[nodiscard]] std::string_view step() const;

  private:
    std::unique_ptr<archive_client::Connector> connector_;
};

/// A session with an archive. The media driver's client outlives it. Destroying it ends the session;
/// recordings and replays that it began go on.
class ArchiveClient {
  public:
    /// Connects, and waits for up to `message_timeout`.
    [[nodiscard]] static ArchiveResult<std::unique_ptr<ArchiveClient>> connect(
        Client& client, ArchiveClientOptions options);
    /// Begins to connect without waiting. Without a control_response_channel, the archive's host name is
    /// looked up on a short-lived thread.
    /// errors: a channel is malformed.
    [[nodiscard]] static ArchiveResult<std::unique_ptr<AsyncArchiveConnect>> async_connect(
        Client& client, ArchiveClientOptions options);

    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit ArchiveClient(std::unique_ptr<archive_client::Session> session);
    ~ArchiveClient();
    ArchiveClient(const ArchiveClient&) = delete;
    ArchiveClient& operator=(const ArchiveClient&) = delete;

    /// Receives the archive's messages, runs handlers, and sends queued requests. Returns the amount of work
    /// done. Call it even without open requests, because the archive ends a session that does not read its
    /// pings.
    int poll();
    /// When the next poll() is due, unless the client has news before. After a poll() that found no work, the
    /// thread may sleep until then (fulmar/waiter.h).
    [[nodiscard]] Instant next_due(Instant now) const;
    /// Returns the outcome of an `async_` request once, or nothing while it is open. The number is what the
    /// waiting form would answer, and has no meaning if that answers none.
    [[nodiscard]] ArchiveResult<std::optional<std::int64_t>> find_response(std::int64_t correlation_id);
    /// Discards a request's outcome. The archive still carries the request out.
    void cancel(std::int64_t correlation_id);
    /// Polls until find_response has an outcome.
    [[nodiscard]] ArchiveResult<std::int64_t> await_response(std::int64_t correlation_id);

    /// False after close(), or once the archive or the connection to it is gone.
    [[nodiscard]] bool is_connected() const;
    /// Ends the session. Open requests end with kNotConnected. Further calls do nothing.
    void close();

    /// The media driver's client.
    [[nodiscard]] Client& client() const;
    /// The options of this session.
    [[nodiscard]] const ArchiveClientOptions& options() const;
    /// The archive's id of this session.
    [[nodiscard]] std::int64_t control_session_id() const;
    /// The id in the keys of the archive's counters; -1 when the archive is too old to say.
    [[nodiscard]] std::int64_t archive_id() const;
    /// The archive's version of the control protocol, packed.
    [[nodiscard]] std::int32_t protocol_version() const;

    // --- recording ---

    /// Records each image of this channel and stream. Answers the id of the archive's subscription; what is
    /// recorded shows in signals and counters. auto_stop: the subscription ends with its first recording.
    [[nodiscard]] ArchiveResult<std::int64_t> start_recording(
        const std::string& channel, std::int32_t stream_id, SourceLocation source, bool auto_stop = false);
    /// Begins start_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_start_recording(
        const std::string& channel, std::int32_t stream_id, SourceLocation source, bool auto_stop = false);
    /// Goes on with a stopped recording; the publication must begin where it stopped, with the same terms.
    [[nodiscard]] ArchiveResult<std::int64_t> extend_recording(std::int64_t recording_id,
        const std::string& channel, std::int32_t stream_id, SourceLocation source, bool auto_stop = false);
    /// Begins extend_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_extend_recording(std::int64_t recording_id,
        const std::string& channel, std::int32_t stream_id, SourceLocation source, bool auto_stop = false);
    /// Stops recording a channel and stream.
    /// errors: kUnknownSubscription if they are not recorded.
    [[nodiscard]] ArchiveStatus stop_recording(const std::string& channel, std::int32_t stream_id);
    /// Begins stop_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_recording(
        const std::string& channel, std::int32_t stream_id);
    /// Stops recording by the subscription id that start_recording() has returned.
    [[nodiscard]] ArchiveStatus stop_recording(std::int64_t subscription_id);
    /// Begins stop_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_recording(std::int64_t subscription_id);
    /// Stops one recording. Answers whether it was active.
    [[nodiscard]] ArchiveResult<bool> stop_recording_by_identity(std::int64_t recording_id);
    /// Begins stop_recording_by_identity(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_recording_by_identity(std::int64_t recording_id);
    /// Stops the recording that add_recorded_publication() has started.
    [[nodiscard]] ArchiveStatus stop_recording(const client::PublicationBase& publication);
    /// Adds a publication, and records only its session.
    [[nodiscard]] ArchiveResult<std::unique_ptr<Publication>> add_recorded_publication(
        const std::string& channel, std::int32_t stream_id);
    /// Like add_recorded_publication(), for an exclusive publication.
    [[nodiscard]] ArchiveResult<std::unique_ptr<ExclusivePublication>> add_recorded_exclusive_publication(
        const std::string& channel, std::int32_t stream_id);

    // --- replay ---

    /// Makes the archive publish a recording to this channel and stream. Answers the replay session id, whose
    /// low 32 bits are the session id of the stream. A channel with `control-mode=response` needs the
    /// subscription that it shall come to in the parameters.
    [[nodiscard]] ArchiveResult<std::int64_t> start_replay(std::int64_t recording_id,
        const std::string& channel, std::int32_t stream_id, const ReplayParams& params);
    /// Begins start_replay(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_start_replay(std::int64_t recording_id,
        const std::string& channel, std::int32_t stream_id, const ReplayParams& params);
    /// Like start_replay(), and returns a subscription to the replay. Port 0 in the channel takes a free
    /// port.
    [[nodiscard]] ArchiveResult<std::unique_ptr<Subscription>> replay(std::int64_t recording_id,
        const std::string& channel, std::int32_t stream_id, const ReplayParams& params,
        SubscriptionHandlers handlers = {});
    /// Stops a replay. It also succeeds if the replay has already ended.
    [[nodiscard]] ArchiveStatus stop_replay(std::int64_t replay_session_id);
    /// Begins stop_replay(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_replay(std::int64_t replay_session_id);
    /// Stops all replays of a recording, whoever has started them. kNullRecordingId means all recordings.
    [[nodiscard]] ArchiveStatus stop_all_replays(std::int64_t recording_id);
    /// Begins stop_all_replays(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_all_replays(std::int64_t recording_id);

    // --- questions ---

    /// Gives up to `count` recordings to the handler, from an id on. Answers their number.
    [[nodiscard]] ArchiveResult<std::int64_t> list_recordings(
        std::int64_t from_recording_id, std::int32_t count, RecordingHandler handler);
    /// Begins list_recordings(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_list_recordings(
        std::int64_t from_recording_id, std::int32_t count, RecordingHandler handler);
    /// Like list_recordings(), for recordings of this stream whose original channel contains `channel_part`.
    [[nodiscard]] ArchiveResult<std::int64_t> list_recordings_for_uri(std::int64_t from_recording_id,
        std::int32_t count, const std::string& channel_part, std::int32_t stream_id,
        RecordingHandler handler);
    /// Begins list_recordings_for_uri(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_list_recordings_for_uri(std::int64_t from_recording_id,
        std::int32_t count, const std::string& channel_part, std::int32_t stream_id,
        RecordingHandler handler);
    /// Describes one recording.
    /// errors: kUnknownRecording.
    [[nodiscard]] ArchiveResult<RecordingDescriptor> list_recording(std::int64_t recording_id);
    /// Begins list_recording(). For an unknown recording the outcome is 0, and the handler is not called.
    [[nodiscard]] ArchiveResult<std::int64_t> async_list_recording(
        std::int64_t recording_id, RecordingHandler handler);
    /// Subscriptions whose channel contains the text and, if given, that have this stream; the first `skip`
    /// of them are left out.
    [[nodiscard]] ArchiveResult<std::int64_t> list_recording_subscriptions(std::int32_t skip,
        std::int32_t count, const std::string& channel_part, std::optional<std::int32_t> stream_id,
        RecordingSubscriptionHandler handler);
    /// Begins list_recording_subscriptions(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_list_recording_subscriptions(std::int32_t skip,
        std::int32_t count, const std::string& channel_part, std::optional<std::int32_t> stream_id,
        RecordingSubscriptionHandler handler);
    /// The newest recording from an id on with this session and stream whose original channel contains the
    /// text; kNullRecordingId for none.
    [[nodiscard]] ArchiveResult<std::int64_t> find_last_matching_recording(std::int64_t min_recording_id,
        const std::string& channel_part, std::int32_t stream_id, std::int32_t session_id);
    /// Begins find_last_matching_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_find_last_matching_recording(
        std::int64_t min_recording_id, const std::string& channel_part, std::int32_t stream_id,
        std::int32_t session_id);
    /// The lowest position that a recording holds.
    [[nodiscard]] ArchiveResult<std::int64_t> start_position(std::int64_t recording_id);
    /// Begins start_position(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_start_position(std::int64_t recording_id);
    /// The position of an active recording, or kNullPosition for a stopped one.
    [[nodiscard]] ArchiveResult<std::int64_t> recording_position(std::int64_t recording_id);
    /// Begins recording_position(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_recording_position(std::int64_t recording_id);
    /// The position of a stopped recording, or kNullPosition for an active one.
    [[nodiscard]] ArchiveResult<std::int64_t> stop_position(std::int64_t recording_id);
    /// Begins stop_position(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_position(std::int64_t recording_id);
    /// The highest position of a recording, whether it is active or stopped.
    [[nodiscard]] ArchiveResult<std::int64_t> max_recorded_position(std::int64_t recording_id);
    /// Begins max_recorded_position(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_max_recorded_position(std::int64_t recording_id);

    // --- changing what is kept. Deletions go on after the answer and end with a kDelete signal. ---

    /// Cuts a stopped recording back to a position. Answers how many files are deleted.
    [[nodiscard]] ArchiveResult<std::int64_t> truncate_recording(
        std::int64_t recording_id, std::int64_t position);
    /// Begins truncate_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_truncate_recording(
        std::int64_t recording_id, std::int64_t position);
    /// Deletes a stopped recording. Answers how many files are deleted.
    [[nodiscard]] ArchiveResult<std::int64_t> purge_recording(std::int64_t recording_id);
    /// Begins purge_recording(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_purge_recording(std::int64_t recording_id);
    /// Lets a recording begin at a segment's base (see segment_file_base_position); the files before stay.
    [[nodiscard]] ArchiveStatus detach_segments(std::int64_t recording_id, std::int64_t new_start_position);
    /// Begins detach_segments(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_detach_segments(
        std::int64_t recording_id, std::int64_t new_start_position);
    /// Deletes the files that detach_segments() has left. Answers their number.
    [[nodiscard]] ArchiveResult<std::int64_t> delete_detached_segments(std::int64_t recording_id);
    /// Begins delete_detached_segments(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_delete_detached_segments(std::int64_t recording_id);
    /// Detaches segments and deletes them. Answers how many files are deleted.
    [[nodiscard]] ArchiveResult<std::int64_t> purge_segments(
        std::int64_t recording_id, std::int64_t new_start_position);
    /// Begins purge_segments(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_purge_segments(
        std::int64_t recording_id, std::int64_t new_start_position);
    /// Takes the files before a recording's start back into it. Answers how many.
    [[nodiscard]] ArchiveResult<std::int64_t> attach_segments(std::int64_t recording_id);
    /// Begins attach_segments(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_attach_segments(std::int64_t recording_id);
    /// Moves all segments of one recording to an end of another that they fit. Answers how many.
    [[nodiscard]] ArchiveResult<std::int64_t> migrate_segments(
        std::int64_t src_recording_id, std::int64_t dst_recording_id);
    /// Begins migrate_segments(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_migrate_segments(
        std::int64_t src_recording_id, std::int64_t dst_recording_id);
    /// Gives a recording another channel in the catalog.
    [[nodiscard]] ArchiveStatus update_channel(std::int64_t recording_id, const std::string& channel);
    /// Begins update_channel(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_update_channel(
        std::int64_t recording_id, const std::string& channel);

    // --- replication ---

    /// Makes this archive copy a recording of another one, which takes requests at the channel and stream
    /// given. Answers the replication id; signals with it as their correlation id tell how it goes on.
    [[nodiscard]] ArchiveResult<std::int64_t> replicate(std::int64_t src_recording_id,
        const std::string& src_control_channel, std::int32_t src_control_stream_id,
        const ReplicationParams& params);
    /// Begins replicate(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_replicate(std::int64_t src_recording_id,
        const std::string& src_control_channel, std::int32_t src_control_stream_id,
        const ReplicationParams& params);
    /// Stops a replication.
    /// errors: kUnknownReplication if it has ended.
    [[nodiscard]] ArchiveStatus stop_replication(std::int64_t replication_id);
    /// Begins stop_replication(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_stop_replication(std::int64_t replication_id);

    // --- only with Fulmar's archive ---

    /// Lists the topics of a Fulmar archive. The list is empty if the archive knows no topics.
    [[nodiscard]] ArchiveResult<std::vector<TopicSummary>> list_topics();
    /// Answers where a replay begins that skips no message from this time on, in nanoseconds since 1970. It
    /// answers kNullPosition for a recording without marks of time.
    [[nodiscard]] ArchiveResult<std::int64_t> position_at(std::int64_t recording_id, std::int64_t time_ns);
    /// Begins position_at(), and returns an id for find_response().
    [[nodiscard]] ArchiveResult<std::int64_t> async_position_at(
        std::int64_t recording_id, std::int64_t time_ns);
    /// Makes a recording of start_recording() resume after the archive's restart or a failure, until it is
    /// stopped. Answers false if this archive cannot do that.
    [[nodiscard]] ArchiveResult<bool> keep_recording(std::int64_t subscription_id);

    // --- the session ---

    /// Sends a sign of life, which nothing answers.
    [[nodiscard]] ArchiveStatus keep_alive();
    /// Asks again for archive_id().
    [[nodiscard]] ArchiveResult<std::int64_t> async_archive_id();
    /// Internal: for Fulmar's own libraries; programs should not use it.
    [[nodiscard]] archive_client::Session& session() const { return *session_; }

  private:
    [[nodiscard]] ArchiveResult<std::int64_t> await(ArchiveResult<std::int64_t> correlation_id);
    [[nodiscard]] ArchiveStatus await_done(ArchiveResult<std::int64_t> correlation_id);

    std::unique_ptr<archive_client::Session> session_;
};

/// Where the segment file begins that holds a position of a recording.
[[nodiscard]] std::int64_t segment_file_base_position(std::int64_t start_position, std::int64_t position,
    std::int32_t term_length, std::int32_t segment_file_length);

}  // namespace fulmar
