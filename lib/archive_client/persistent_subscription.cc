#include "fulmar/archive/persistent_subscription.h"

#include "archive_client/channels.h"
#include "archive_client/connector.h"
#include "archive_client/images.h"
#include "client/wildcard_port.h"

namespace fulmar {

using config::ChannelUri;

namespace {

/// Between questions to the archive while nothing else moves.
constexpr Duration kAskPause = milliseconds(50);
constexpr const char* kOtherPublication =
    "does not match the live stream, which is another publication: go on with that one's recording, or let the publisher extend this one";

/// A publisher that starts again draws another initial term id, unless its channel sets one.
bool has_terms_of(const RecordingDescriptor& recording, const Image& image) {
    return image.initial_term_id() == recording.initial_term_id &&
           image.term_length() == recording.term_buffer_length;
}

/// Whether the image's positions mean the same messages as the recording's. An archive notes the session of
/// each extension in the descriptor.
bool continues(const RecordingDescriptor& recording, const Image& image) {
    return has_terms_of(recording, image) &&
           (image.session_id() == recording.session_id ||
               (!recording.is_active() && image.join_position() >= recording.stop_position));
}

}  // namespace

std::string_view to_string(PersistentSubscription::State state) {
    using State = PersistentSubscription::State;
    switch (state) {
        case State::kDescribe: return "DESCRIBE";
        case State::kStartReplay: return "START_REPLAY";
        case State::kReplay: return "REPLAY";
        case State::kSwitch: return "SWITCH";
        case State::kAwaitLive: return "AWAIT_LIVE";
        case State::kLive: return "LIVE";
        case State::kFailed: return "FAILED";
        case State::kClosed: return "CLOSED";
    }
    return "UNKNOWN";
}

ArchiveResult<std::unique_ptr<PersistentSubscription>> PersistentSubscription::create(
    ArchiveClient& archive, PersistentSubscriptionOptions options) {
    FULMAR_TRY_VOID(ChannelUri::parse(options.live_channel));
    options.replay_channel =
        archive_client::reachable_replay_channel(options.replay_channel, archive.options());
    FULMAR_TRY(replay, ChannelUri::parse(options.replay_channel));
    if (archive_client::is_response_mode(replay)) {
        return Unexpected{ArchiveError({ErrorCode::kNotSupported,
            "persistent subscription: replay_channel with control-mode=response"})};
    }
    return std::unique_ptr<PersistentSubscription>(new PersistentSubscription(archive, std::move(options)));
}

PersistentSubscription::PersistentSubscription(ArchiveClient& archive, PersistentSubscriptionOptions options)
    : archive_(&archive), options_(std::move(options)), position_(options_.start_position) {}

Image* PersistentSubscription::readable_image() {
    switch (state_) {
        case State::kReplay:
        case State::kSwitch: return has_replay_image() && !has_reached_live() ? replay_image_ : nullptr;
        case State::kLive: return has_live_image() ? live_image_ : nullptr;
        default: return nullptr;
    }
}

bool PersistentSubscription::has_replay_image() const {
    return replay_image_ != nullptr && archive_client::has_image(*replay_, replay_image_id_);
}

bool PersistentSubscription::has_live_image() const {
    return live_image_ != nullptr && archive_client::has_image(*live_, live_image_id_);
}

int PersistentSubscription::do_work() {
    if (state_ == State::kFailed || state_ == State::kClosed) {
        return 0;
    }
    const int polled = archive_->poll();
    auto work = connecting_ != nullptr ? reconnect() : step();
    if (!work && connecting_ == nullptr && !archive_->is_connected() &&
        work.error().archive_code == ArchiveErrorCode::kNotConnected) {
        work = reconnect();
    }
    if (!work) {
        error_ = work.error();
        close();
        state_ = State::kFailed;
        return 1;
    }
    return polled + *work;
}

ArchiveResult<int> PersistentSubscription::reconnect() {
    if (connecting_ == nullptr) {
        go_back_to_recording();
        ArchiveClientOptions options = archive_->options();
        options.on_signal = nullptr;
        options.on_error = nullptr;
        FULMAR_TRY(connecting, archive_client::async_connect(archive_->client(), std::move(options)));
        connecting_ = std::move(connecting);
    }
    auto connected = connecting_->poll();
    if (!connected) {
        return failure(ArchiveErrorCode::kNotConnected, "has lost its archive: " + connected.error().message);
    }
    if (*connected == nullptr) {
        return 0;
    }
    own_archive_ = *std::move(connected);
    archive_ = own_archive_.get();
    connecting_.reset();
    return 1;
}

ArchiveResult<int> PersistentSubscription::step() {
    switch (state_) {
        case State::kDescribe: return describe();
        case State::kStartReplay: return start_replay();
        case State::kReplay: return replay();
        case State::kSwitch: return switch_over();
        case State::kAwaitLive: return await_live();
        case State::kLive: return live();
        case State::kFailed:
        case State::kClosed: break;
    }
    return 0;
}

ArchiveResult<bool> PersistentSubscription::poll_descriptor() {
    const Instant now = archive_->client().now();
    if (request_ == -1) {
        if (now >= next_ask_) {
            next_ask_ = now + kAskPause;
            FULMAR_TRY(id, archive_->async_list_recording(options_.recording_id,
                               [this](const RecordingDescriptor& found) { descriptor_ = found; }));
            request_ = id;
        }
        return false;
    }
    FULMAR_TRY(listed, archive_->find_response(request_));
    if (!listed) {
        return false;
    }
    request_ = -1;
    if (*listed == 0 || !descriptor_) {
        return failure(ArchiveErrorCode::kUnknownRecording, "is unknown to the archive");
    }
    return true;
}

ArchiveResult<int> PersistentSubscription::describe() {
    FULMAR_TRY(is_described, poll_descriptor());
    if (!is_described) {
        return 0;
    }
    if (descriptor_->stream_id != options_.live_stream_id) {
        return failure(ArchiveErrorCode::kGeneric,
            "is of stream " + std::to_string(descriptor_->stream_id) + ", not of live_stream_id");
    }
    if (position_ == kFromLive) {
        state_ = State::kAwaitLive;
        return 1;
    }
    if (position_ == kFromStart) {
        position_ = descriptor_->start_position;
    }
    if (position_ < descriptor_->start_position) {
        return failure(ArchiveErrorCode::kInvalidPosition, "begins at " +
                                                               std::to_string(descriptor_->start_position) +
                                                               ", after this subscription's position");
    }
    if (!descriptor_->is_active() && position_ > descriptor_->stop_position) {
        return failure(ArchiveErrorCode::kInvalidPosition, "ended at " +
                                                               std::to_string(descriptor_->stop_position) +
                                                               ", before this subscription's position");
    }
    const bool has_more = descriptor_->is_active() || position_ < descriptor_->stop_position;
    state_ = has_more ? State::kStartReplay : State::kAwaitLive;
    return 1;
}

// A free port has to be known before the archive is told where to send; on a channel that others may use too,
// the replay's session has to be known before it is subscribed to.
ArchiveResult<int> PersistentSubscription::start_replay() {
    FULMAR_TRY(channel, ChannelUri::parse(options_.replay_channel));
    if (client::has_wildcard_port(channel)) {
        std::string own;
        if (!replay_.is_asked()) {
            own = archive_client::prepare_replay(archive_->client(), channel, archive_->options());
            options_.replay_channel = channel.text();
        }
        FULMAR_TRY_VOID(poll_replay_subscription(own));
        if (replay_ == nullptr) {
            return 0;
        }
        const auto resolved = client::resolve_port(channel, *replay_);
        if (!resolved) {
            return 0;
        }
        FULMAR_TRY_VOID(ask_for_replay(*resolved));
    } else {
        FULMAR_TRY_VOID(ask_for_replay(channel.text()));
        if (state_ == State::kStartReplay && replay_session_id_ != -1) {
            archive_client::set_number(channel, "session-id", static_cast<std::int32_t>(replay_session_id_));
            FULMAR_TRY_VOID(poll_replay_subscription(channel.text()));
        }
    }
    if (state_ != State::kStartReplay || replay_session_id_ == -1 || replay_ == nullptr) {
        return 0;
    }
    replay_deadline_ = archive_->client().now() + archive_->options().message_timeout;
    state_ = State::kReplay;
    return 1;
}

ArchiveStatus PersistentSubscription::ask_for_replay(const std::string& channel) {
    if (replay_session_id_ != -1) {
        return Done{};
    }
    if (request_ == -1) {
        ReplayParams params;
        params.position = position_;
        FULMAR_TRY(id, archive_->async_start_replay(options_.recording_id,
                           archive_client::for_archive(channel), options_.replay_stream_id, params));
        request_ = id;
        return Done{};
    }
    const auto answer = archive_->find_response(request_);
    if (answer && !*answer) {
        return Done{};
    }
    request_ = -1;
    if (!answer) {
        // The live stream may have brought us further than what is recorded of it yet.
        if (answer.error().archive_code == ArchiveErrorCode::kInvalidPosition && descriptor_->is_active()) {
            go_back_to_recording();
            return Done{};
        }
        return Unexpected{answer.error()};
    }
    replay_session_id_ = **answer;
    return Done{};
}

ArchiveStatus PersistentSubscription::poll_replay_subscription(const std::string& channel) {
    if (replay_ == nullptr) {
        FULMAR_TRY_VOID(replay_.await(archive_->client(), channel, options_.replay_stream_id));
    }
    return Done{};
}

ArchiveResult<int> PersistentSubscription::replay() {
    if (replay_image_ == nullptr) {
        replay_image_ = replay_->image_by_session_id(static_cast<std::int32_t>(replay_session_id_));
        if (replay_image_ == nullptr) {
            if (archive_->client().now() >= replay_deadline_) {
                go_back_to_recording();
                return 1;
            }
            return 0;
        }
        replay_image_id_ = replay_image_->correlation_id();
    }
    if (!has_replay_image()) {
        go_back_to_recording();
        return 1;
    }
    FULMAR_TRY_VOID(approach_live());
    return 0;
}

ArchiveStatus PersistentSubscription::approach_live() {
    if (!live_.is_asked()) {
        FULMAR_TRY(recorded, poll_recorded_position());
        const std::int64_t window = archive_client::live_join_window(replay_image_->term_length());
        if (!recorded || *recorded - position_ > window) {
            return Done{};
        }
        next_ask_ = {};
    }
    FULMAR_TRY(images, poll_live_subscription());
    if (images.empty() && request_ == -1) {
        return Done{};
    }
    // The recording may have stopped or been extended since the replay began.
    FULMAR_TRY(is_described, poll_descriptor());
    for (Image* image : live_->images()) {
        if (!continues(*descriptor_, *image)) {
            // Its publisher would otherwise wait for this subscription.
            (void)image->block_poll(
                [](std::span<const std::byte>, const BlockInfo&) {}, image->term_length());
        } else if (is_described) {
            live_image_ = image;
            live_image_id_ = image->correlation_id();
            live_join_position_ = image->position();
            state_ = State::kSwitch;
        }
    }
    return Done{};
}

ArchiveResult<std::optional<std::int64_t>> PersistentSubscription::poll_recorded_position() {
    const Instant now = archive_->client().now();
    if (request_ == -1) {
        if (now >= next_ask_) {
            next_ask_ = now + kAskPause;
            FULMAR_TRY(id, archive_->async_max_recorded_position(options_.recording_id));
            request_ = id;
        }
        return std::optional<std::int64_t>();
    }
    FULMAR_TRY(answer, archive_->find_response(request_));
    if (answer) {
        request_ = -1;
    }
    return answer;
}

ArchiveResult<std::span<Image* const>> PersistentSubscription::poll_live_subscription() {
    if (live_ == nullptr) {
        FULMAR_TRY_VOID(live_.await(archive_->client(), options_.live_channel, options_.live_stream_id));
    }
    return live_ == nullptr ? std::span<Image* const>() : live_->images();
}

ArchiveResult<int> PersistentSubscription::switch_over() {
    if (!has_live_image()) {
        end_live();
        state_ = State::kReplay;
        return 1;
    }
    if (!has_replay_image()) {
        go_back_to_recording();
        return 1;
    }
    if (!has_reached_live()) {
        return 0;
    }
    // What the replay has delivered beyond the live image's beginning, to the end of a message.
    const std::int64_t delivered = replayed_position();
    const int skipped = live_image_->controlled_poll(
        [&](std::span<const std::byte>, const Header& header) {
            return header.position() <= delivered ? ControlledAction::kContinue : ControlledAction::kAbort;
        },
        INT32_MAX);
    if (live_image_->position() >= delivered) {
        go_live();
        return 1;
    }
    return skipped;
}

ArchiveResult<int> PersistentSubscription::await_continuation(bool has_other_image) {
    // The recording may go on where the live stream does not reach us.
    FULMAR_TRY(recorded, poll_recorded_position());
    if (recorded && *recorded > position_) {
        go_back_to_recording();
        return 1;
    }
    if (recorded && has_other_image) {
        return failure(ArchiveErrorCode::kInvalidPosition, kOtherPublication);
    }
    return 0;
}

ArchiveResult<int> PersistentSubscription::await_live() {
    FULMAR_TRY(images, poll_live_subscription());
    const bool is_from_live = position_ == kFromLive;
    const auto found = std::ranges::find_if(images, [&](const Image* each) {
        return is_from_live || (continues(*descriptor_, *each) && each->position() >= position_);
    });
    if (found == images.end()) {
        return is_from_live ? ArchiveResult<int>(0) : await_continuation(!images.empty());
    }
    Image* const image = *found;
    if (!is_from_live && image->position() > position_) {
        go_back_to_recording();
        return 1;
    }
    // The descriptor of an active recording may be older than an extension.
    is_live_unrecorded_ = !(descriptor_->is_active() ? has_terms_of : continues)(*descriptor_, *image);
    live_image_ = image;
    live_image_id_ = image->correlation_id();
    position_ = image->position();
    go_live();
    return 1;
}

ArchiveResult<int> PersistentSubscription::live() {
    if (has_live_image()) {
        return 0;
    }
    go_back_to_recording();
    if (options_.on_live_left) {
        options_.on_live_left();
    }
    if (is_live_unrecorded_) {
        return failure(ArchiveErrorCode::kInvalidPosition, kOtherPublication);
    }
    return 1;
}

void PersistentSubscription::go_live() {
    end_replay();
    state_ = State::kLive;
    if (options_.on_live_joined) {
        options_.on_live_joined();
    }
}

/// From the end of the last whole message on.
void PersistentSubscription::go_back_to_recording() {
    message_.reset();
    end_replay();
    end_live();
    next_ask_ = archive_->client().now() + kAskPause;
    state_ = State::kDescribe;
}

void PersistentSubscription::end_replay() {
    if (request_ != -1) {
        archive_->cancel(std::exchange(request_, -1));
    }
    const std::int64_t session_id = std::exchange(replay_session_id_, -1);
    if (session_id != -1 && archive_->is_connected()) {
        if (const auto id = archive_->async_stop_replay(session_id); id) {
            archive_->cancel(*id);
        }
    }
    replay_image_ = nullptr;
    replay_ = {};
}

void PersistentSubscription::end_live() {
    live_image_ = nullptr;
    live_ = {};
}

Unexpected<ArchiveError> PersistentSubscription::failure(ArchiveErrorCode code, std::string what) const {
    return fail(code, "persistent subscription: recording " + std::to_string(options_.recording_id) + " " +
                          std::move(what) + (position_ >= 0 ? " (" + std::to_string(position_) + ")" : ""));
}

void PersistentSubscription::close() {
    if (state_ == State::kClosed || state_ == State::kFailed || archive_->client().is_inherited()) {
        return;
    }
    closed_ = being_read().take();
    if (closed_ != nullptr) {
        closed_->close();
    }
    end_replay();
    end_live();
    connecting_.reset();
    state_ = State::kClosed;
}

}  // namespace fulmar
