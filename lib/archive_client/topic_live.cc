#include "archive_client/topic_live.h"

#include "archive_client/channels.h"
#include "config/aliases.h"
#include "config/raw_keys.h"

namespace fulmar::archive_client {
namespace {

/// A poll copies no further frame after so many bytes, so that its first one waits little.
constexpr std::size_t kCopyLengthMax = 16 * 1024;

bool is_of_run(const Image& image, const archive::RunFacts& run) {
    return image.session_id() == run.session_id && image.initial_term_id() == run.initial_term_id;
}

/// A counter that was freed and taken again has another reference too.
bool is_waited_for(const CountersReader& counters, const Image& image) {
    // SYNC(position.left_behind): acquire; orders the reads of frames before the look at the mark.
    std::atomic_thread_fence(std::memory_order_acquire);
    return counters.reference_id(image.subscriber_position_id()) == image.correlation_id();
}

}  // namespace

Status LiveStream::subscribe(const std::string& channel, std::int32_t stream_id) {
    FULMAR_TRY(uri, config::ChannelUri::parse(channel));
    uri.set("alias", config::kTopicLiveAlias);
    uri.set("tether", "true");  // A driver that ignores the alias would leave no mark.
    counters_ = link_.client().counters();
    is_left_behind_ = std::make_shared<std::atomic<bool>>(false);
    const auto on_end = [counters = counters_, is_left_behind = is_left_behind_](Image& image) {
        if (!is_waited_for(counters, image)) {
            is_left_behind->store(true, std::memory_order_relaxed);  // relaxed: it publishes no data
        }
    };
    return subscription_.ask(
        link_.client(), uri.text(), stream_id, SubscriptionHandlers{[](Image&) {}, on_end});
}

void LiveStream::join(bool is_caught_up) {
    const TopicSummary& topic = link_.topic().summary;
    const bool is_local = link_.is_local();
    const bool is_ipc = topic.channel.starts_with("aeron:ipc");
    const bool is_spy = is_local && !is_ipc && !topic.is_remote;
    const auto channel = [this] { return (is_spy_ ? "aeron-spy:" : "") + channel_; };
    Status joined = subscription_.look();
    if (is_caught_up && !topic.channel.empty() && (topic.channel != channel_ || is_spy != is_spy_)) {
        channel_ = topic.channel;
        is_spy_ = is_spy;
        if (config::is_raw_channel(channel())) {
            subscription_ = {};  // Each subscription of a raw channel has positions of its own.
            return;
        }
        joined = is_ipc && !is_local ? fail(ErrorCode::kGeneric, "it is in another machine's memory")
                                     : subscribe(channel(), topic.stream_id);
    }
    if (!joined) {
        link_.tell("the reader follows the archive, because it cannot join " + channel() + ": " +
                   joined.error().message);
    }
}

void LiveStream::leave() {
    subscription_ = {};
    channel_.clear();
}

Image* LiveStream::image_of(const Track& track, const archive::RunFacts& run) const {
    Image* image = subscription_ != nullptr ? subscription_->image_by_session_id(run.session_id) : nullptr;
    return image != nullptr && is_of_run(*image, run) && image->position() <= track.read_to ? image : nullptr;
}

bool LiveStream::consume(Image& image, std::int64_t position) {
    if (!is_waited_for(counters_, image)) {
        is_left_behind_->store(true, std::memory_order_relaxed);  // relaxed: it publishes no data
        return false;
    }
    return position > image.position() && image.set_position(position).has_value();
}

void LiveStream::copy(Image& image, int frame_limit) {
    bytes_.clear();
    frames_.clear();
    if (frame_limit <= 0) {
        return;
    }
    const auto keep = [&](std::span<const std::byte>, const Header& header) {
        if (std::ssize(frames_) == frame_limit || bytes_.size() >= kCopyLengthMax) {
            return ControlledAction::kAbort;
        }
        stream_ = header.stream();
        frames_.push_back({bytes_.size(), header.frame_length(), header.position()});
        bytes_.insert(
            bytes_.end(), header.frame(), header.frame() + wire::align_frame(header.frame_length()));
        return ControlledAction::kCommit;
    };
    if (!consume(image, image.controlled_peek(image.position(), keep, INT64_MAX))) {
        frames_.clear();
    }
}

bool LiveStream::is_awaited(const Image& image, const Track& track, const archive::RunFacts& run) {
    const std::int64_t reach = track.has_had_image ? live_join_window(image.term_length()) : 0;
    return is_of_run(image, run) && image.position() <= track.read_to + reach;
}

void LiveStream::skip(Image& image) {
    const std::int64_t from = image.position();
    const auto ignore = [](std::span<const std::byte>, const BlockInfo&) {};
    consume(image, from + image.block_peek(from, ignore, image.term_length()));
}

}  // namespace fulmar::archive_client
