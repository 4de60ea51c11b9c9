/// A subscription that misses no message of a recorded stream. It replays the recording until it has caught
/// up, and then receives the live stream. If it loses the live stream, it replays again. Messages arrive
/// whole, in order and once.
///
///     PersistentSubscriptionOptions options;
///     options.recording_id = id;
///     options.live_channel = channel;
///     options.live_stream_id = 1001;
///     auto stream = PersistentSubscription::create(*archive, std::move(options));
///     for (;;) { idle.idle((*stream)->poll(handler, 10)); }
///
/// The stream goes on where it was when the recording does: a publication that continues it begins at the
/// position where the one before ended (see ArchiveClient::extend_recording). A replay is never joined to any
/// other publication, whose positions mean other messages. The subscription fails if it finds only such a
/// publication at the recording's end. It waits if an extension could still fill the gap. A publisher that
/// begins again must not repeat both its session id and its initial term id, since those identify it.
/// threads: one, that of the ArchiveClient, which it polls.
/// errors: see error(); an archive that is gone ends it only when it is needed, and after one attempt
/// to connect again. That attempt makes a session of its own, since a long pause ends the caller's.
/// source: Aeron's persistent subscription.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client/requested.h"
#include "fulmar/archive_client.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar {

/// As a start position: begins at the recording's start.
inline constexpr std::int64_t kFromStart = -1;
inline constexpr std::int64_t kFromLive = -2;  ///< as a start position: begins with new messages

/// What a PersistentSubscription reads.
struct PersistentSubscriptionOptions {
    std::int64_t recording_id = kNullRecordingId;  ///< the recording of the live stream
    /// kFromStart, kFromLive, or where a message begins.
    std::int64_t start_position = kFromStart;
    /// The live stream's channel. It must carry one session at a time.
    std::string live_channel;
    std::int32_t live_stream_id = 0;  ///< the live stream's id
    /// Where the archive sends replays. Port 0 takes a free port. The default is replaced by the address to
    /// which the archive sends its responses.
    std::string replay_channel = "aeron:udp?endpoint=localhost:0";
    std::int32_t replay_stream_id = 0;  ///< the stream id of replays
    /// Called when the subscription has joined the live stream.
    std::function<void()> on_live_joined;
    /// Called when the subscription has left the live stream.
    std::function<void()> on_live_left;
};

/// Reads a stream from its recording and live, as fulmar/archive/persistent_subscription.h describes.
class PersistentSubscription {
  public:
    /// What the subscription is doing.
    enum class State : std::uint8_t {
        kDescribe,     ///< asks the archive about the recording
        kStartReplay,  ///< asks for a replay
        kReplay,       ///< reads the replay
        kSwitch,       ///< reads the replay up to where it has joined the live stream
        kAwaitLive,    ///< waits for the live stream
        kLive,         ///< reads the live stream
        kFailed,       ///< has ended with error()
        kClosed        ///< was closed
    };

    /// Creates a subscription. The archive's client must outlive it.
    /// errors: a channel is malformed.
    [[nodiscard]] static ArchiveResult<std::unique_ptr<PersistentSubscription>> create(
        ArchiveClient& archive, PersistentSubscriptionOptions options);
    ~PersistentSubscription() { close(); }
    PersistentSubscription(const PersistentSubscription&) = delete;
    PersistentSubscription& operator=(const PersistentSubscription&) = delete;

    /// Does the subscription's work, and delivers whole messages of up to `fragment_limit` fragments, as
    /// `handler(std::span<const std::byte>, const Header&)`. Returns the amount of work done.
    template <class Handler>
    int poll(Handler&& handler, int fragment_limit) {
        const int work = do_work();
        if (Image* image = readable_image(); image != nullptr) {
            const client::ImageSet::PollScope scope(being_read()->image_set());
            return work + image->controlled_poll(
                              [&](std::span<const std::byte> fragment, const Header& header) {
                                  deliver(handler, fragment, header);
                                  return has_reached_live() ? ControlledAction::kBreak
                                                            : ControlledAction::kContinue;
                              },
                              fragment_limit);
        }
        return work;
    }

    /// What the subscription is doing.
    [[nodiscard]] State state() const { return state_; }
    /// Whether messages come from the live stream.
    [[nodiscard]] bool is_live() const { return state_ == State::kLive; }
    /// Whether messages come from the recording.
    [[nodiscard]] bool is_replaying() const { return state_ == State::kReplay || state_ == State::kSwitch; }
    /// Whether it has ended with error().
    [[nodiscard]] bool has_failed() const { return state_ == State::kFailed; }
    /// Why it failed.
    [[nodiscard]] const std::optional<ArchiveError>& error() const { return error_; }
    /// The end of the last delivered message, where another subscription could continue. It is negative until
    /// the start is known.
    [[nodiscard]] std::int64_t position() const { return position_; }

    /// Ends the subscription. Further calls do nothing.
    void close();

  private:
    PersistentSubscription(ArchiveClient& archive, PersistentSubscriptionOptions options);

    template <class Handler>
    void deliver(Handler& handler, std::span<const std::byte> fragment, const Header& header) {
        if (header.is_unfragmented()) {
            handler(fragment, header);
        } else if (header.is_begin()) {
            message_.begin(fragment, header);
            return;
        } else {
            if (!message_.is_begun() || !message_.append(fragment, header) || !header.is_end()) {
                return;
            }
            handler(message_.message(), message_.finish(header));
            message_.reset();
        }
        position_ = header.position();
    }
    /// While switching: the replay has delivered all up to where the live image begins, at a message's end.
    [[nodiscard]] bool has_reached_live() const {
        return state_ == State::kSwitch && replayed_position() >= live_join_position_ && !message_.is_begun();
    }
    /// Padding behind the last message counts.
    [[nodiscard]] std::int64_t replayed_position() const {
        return std::max(position_, replay_image_->position());
    }
    /// What messages are to be read from now, null for nothing.
    [[nodiscard]] Image* readable_image();
    [[nodiscard]] client::Requested<Subscription>& being_read() { return is_live() ? live_ : replay_; }
    [[nodiscard]] bool has_replay_image() const;
    [[nodiscard]] bool has_live_image() const;

    int do_work();
    ArchiveResult<int> step();
    ArchiveResult<int> reconnect();
    ArchiveResult<int> describe();
    ArchiveResult<int> start_replay();
    ArchiveStatus ask_for_replay(const std::string& channel);
    ArchiveStatus poll_replay_subscription(const std::string& channel);
    ArchiveResult<int> replay();
    ArchiveResult<int> switch_over();
    ArchiveResult<int> await_live();
    ArchiveResult<int> live();
    /// Asks how far the recording is, now and then; joins the live stream when it is close.
    ArchiveStatus approach_live();
    /// Returns the live stream's images.
    ArchiveResult<std::span<Image* const>> poll_live_subscription();
    /// At the recording's end, while no image could continue it.
    ArchiveResult<int> await_continuation(bool has_other_image);
    /// Asks for descriptor_, now and then. Returns true when the answer has just come.
    ArchiveResult<bool> poll_descriptor();
    /// Nothing while the archive has not answered, or need not be asked yet.
    ArchiveResult<std::optional<std::int64_t>> poll_recorded_position();
    void go_back_to_recording();
    void go_live();
    void end_replay();
    void end_live();
    [[nodiscard]] Unexpected<ArchiveError> failure(ArchiveErrorCode code, std::string what) const;

    ArchiveClient* archive_;
    std::unique_ptr<ArchiveClient> own_archive_;
    std::unique_ptr<AsyncArchiveConnect> connecting_;
    PersistentSubscriptionOptions options_;
    State state_ = State::kDescribe;
    bool is_live_unrecorded_ = false;  ///< It began with kFromLive, on a publication of another recording.
    std::optional<ArchiveError> error_;
    std::int64_t position_;
    client::MessageBuilders::Builder message_;
    std::int64_t request_ = -1;  ///< the archive is asked; -1: nothing
    std::optional<RecordingDescriptor> descriptor_;
    Instant next_ask_{};
    client::Requested<Subscription> replay_;
    std::int64_t replay_session_id_ = -1;
    Image* replay_image_ = nullptr;
    std::int64_t replay_image_id_ = -1;  ///< its correlation id
    Instant replay_deadline_{};
    client::Requested<Subscription> live_;
    Image* live_image_ = nullptr;
    std::int64_t live_image_id_ = -1;
    std::int64_t live_join_position_ = 0;
    std::unique_ptr<Subscription> closed_;  ///< outlives a poll whose handler has called close()
};

/// Returns the state's name.
[[nodiscard]] std::string_view to_string(PersistentSubscription::State state);

}  // namespace fulmar
