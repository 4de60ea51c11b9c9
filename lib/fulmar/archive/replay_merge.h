/// Catches up with a live stream from its recording, and then continues with the live stream, in one image
/// and without a gap. The live stream is added when the replay is close to it, and the replay is removed when
/// both have met.
///
///     auto subscription = client->add_subscription("aeron:udp?control-mode=manual|session-id=7", stream_id);
///     auto merge = ReplayMerge::create(*archive, **subscription, {...});
///     while (!(*merge)->is_merged()) { idle.idle((*merge)->poll(handler, 10)); }
///     // from here on the subscription may be polled as any other
///
/// The recording and the live stream must be of one session, and the stream still be recorded.
/// threads: one, that of the ArchiveClient, which it polls.
/// source: Aeron's replay merge.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "fulmar/archive_client.h"

namespace fulmar {

/// What a ReplayMerge reads.
struct ReplayMergeOptions {
    std::int64_t recording_id = kNullRecordingId;  ///< the recording of the live stream
    std::int64_t start_position = 0;               ///< where the replay begins
    /// The channel of the replay without an endpoint, such as `aeron:udp?session-id=7`. The endpoint is taken
    /// from `replay_destination`.
    std::string replay_channel = "aeron:udp";
    /// Where the replay is received, as the archive can reach it. This default is replaced by the address to
    /// which the archive sends its responses.
    std::string replay_destination = "aeron:udp?endpoint=localhost:0";
    /// Where the live stream is received.
    std::string live_destination;
    /// The merge fails after this long without progress.
    Duration progress_timeout = seconds(5);
};

/// Merges a replay into a live stream, as fulmar/archive/replay_merge.h describes.
class ReplayMerge {
  public:
    /// What the merge is doing.
    enum class State : std::uint8_t {
        kResolveReplayPort,     ///< waits for the port of the replay's destination
        kGetRecordingPosition,  ///< asks how far the recording is
        kReplay,                ///< asks for the replay
        kCatchup,               ///< reads the replay
        kAttemptLiveJoin,       ///< adds the live stream, and waits until both meet
        kMerged,                ///< reads only the live stream
        kFailed,                ///< has ended with error()
        kClosed,                ///< was closed
    };

    /// Creates a merge. The subscription and the archive's client must outlive it. The subscription needs
    /// `control-mode=manual`, and must have no destination yet.
    /// errors: the channels cannot be merged.
    [[nodiscard]] static ArchiveResult<std::unique_ptr<ReplayMerge>> create(
        ArchiveClient& archive, Subscription& subscription, ReplayMergeOptions options);
    ~ReplayMerge() { close(); }
    ReplayMerge(const ReplayMerge&) = delete;
    ReplayMerge& operator=(const ReplayMerge&) = delete;

    /// Advances the merge, for a program that polls image() itself. Returns the amount of work done.
    int do_work();
    /// Calls do_work(), and then delivers fragments of the merged stream.
    template <class Handler>
    int poll(Handler&& handler, int fragment_limit) {
        const int work = do_work();
        const client::ImageSet::PollScope scope(subscription_.image_set());
        return has_image() ? work + image_->poll(handler, fragment_limit) : work;
    }

    /// What the merge is doing.
    [[nodiscard]] State state() const { return state_; }
    /// Whether the merge is complete.
    [[nodiscard]] bool is_merged() const { return state_ == State::kMerged; }
    /// Whether it has ended with error().
    [[nodiscard]] bool has_failed() const { return state_ == State::kFailed; }
    /// Why it failed.
    [[nodiscard]] const std::optional<ArchiveError>& error() const { return error_; }
    /// Whether the live destination was added to the subscription.
    [[nodiscard]] bool is_live_added() const { return is_live_added_; }
    /// The merged stream; null before the replay has come. The pointer obeys the rule of class Image.
    [[nodiscard]] Image* image() const { return image_; }

    /// Abandons an incomplete merge: stops the replay, and removes its destination. A live destination that
    /// was added stays. Further calls do nothing.
    void close();

  private:
    ReplayMerge(ArchiveClient& archive, Subscription& subscription, ReplayMergeOptions options);

    ArchiveStatus begin();
    ArchiveResult<int> step(Instant now);
    ArchiveResult<int> resolve_replay_port(Instant now);
    ArchiveResult<int> get_recording_position(Instant now);
    ArchiveResult<int> start_replay(Instant now);
    ArchiveResult<int> catch_up(Instant now);
    ArchiveResult<int> attempt_live_join(Instant now);
    ArchiveStatus join_or_merge(Instant now, std::int64_t position);
    /// Whether max_recorded_position is known anew, in target_position_; asks for it when it is time to.
    ArchiveResult<bool> poll_recorded_position(Instant now);
    ArchiveStatus check_destinations();
    ArchiveStatus check_progress(Instant now) const;
    void progressed(Instant now) { last_progress_ = now; }
    /// The image has come and has not ended.
    [[nodiscard]] bool has_image() const;
    void enter(State state);
    void remove_replay();

    ArchiveClient& archive_;
    Subscription& subscription_;
    ReplayMergeOptions options_;
    State state_ = State::kResolveReplayPort;
    std::optional<ArchiveError> error_;
    std::string replay_channel_;
    std::int64_t replay_destination_request_ = -1;  ///< the driver is adding it; -1: it has
    std::int64_t live_destination_request_ = -1;
    std::int64_t request_ = -1;  ///< the archive is asked; -1: nothing
    std::int64_t replay_session_id_ = -1;
    bool is_replay_active_ = false;
    bool is_live_added_ = false;
    std::int64_t target_position_ = kNullPosition;
    std::int64_t last_position_ = kNullPosition;
    Instant last_progress_;
    Instant next_ask_;
    std::size_t asks_ = 0;  ///< requests for the recorded position; each lengthens the pause
    Image* image_ = nullptr;
    std::int64_t image_id_ = -1;  ///< its correlation id
};

/// Returns the state's name.
[[nodiscard]] std::string_view to_string(ReplayMerge::State state);

}  // namespace fulmar
