#include "archive_server/recordings.h"

#include <algorithm>
#include <utility>

#include "archive_server/channels.h"
#include "base/assert.h"
#include "config/channel_uri.h"
#include "port/peer_rule.h"

namespace fulmar::archive {

Recordings::Recordings(ServerContext& context, Recorder& recorder) : context_(context), recorder_(recorder) {}

ArchiveStatus Recordings::may_start(const StartRequest& request) const {
    const auto count = static_cast<std::size_t>(context_.options.max_concurrent_recordings);
    const auto asked = std::ranges::count(subscribers_, nullptr, &Subscriber::owner);
    if (request.owner == nullptr && std::cmp_greater_equal(asked, count)) {
        return fail(
            ArchiveErrorCode::kMaxRecordings, "max concurrent recordings reached " + std::to_string(count));
    }
    if (const auto& error = context_.catalog.error()) {
        return fail(ArchiveErrorCode::kGeneric, error->message);
    }
    if (request.extends >= 0) {
        FULMAR_TRY_VOID(may_extend(request.extends));
        const Catalog& catalog = context_.catalog.catalog();
        const std::int32_t stream_id = catalog.at(catalog.find(request.extends)).stream_id;
        if (stream_id != request.stream_id) {
            return fail(ArchiveErrorCode::kUnknownRecording,
                "cannot extend recording " + std::to_string(request.extends) + " with streamId=" +
                    std::to_string(request.stream_id) + ", it has streamId=" + std::to_string(stream_id));
        }
    }
    const auto threshold = static_cast<std::uint64_t>(context_.options.low_storage_space_threshold);
    if (free_space_ <= threshold) {
        return fail(ArchiveErrorCode::kStorageSpace,
            "insufficient usable storage space: " + std::to_string(free_space_) +
                " bytes are left, threshold=" + std::to_string(threshold) + "; purge recordings or segments");
    }
    return Done{};
}

ArchiveStatus Recordings::may_extend(std::int64_t recording_id) const {
    const Catalog& catalog = context_.catalog.catalog();
    const std::size_t index = catalog.find(recording_id);
    const std::string id = std::to_string(recording_id);
    if (index == catalog.size()) {
        return fail(ArchiveErrorCode::kUnknownRecording, "unknown recording id: " + id);
    }
    if (is_active(recording_id)) {
        return fail(ArchiveErrorCode::kActiveRecording, "cannot extend active recording " + id);
    }
    const auto refuse = [&](const std::string& why) {
        return fail(ArchiveErrorCode::kGeneric, "cannot extend recording " + id + ": " + why);
    };
    if (const auto damaged = context_.damaged.find(recording_id);
        damaged != context_.damaged.end() && !damaged->second.may_be_extended) {
        return refuse(damaged->second.why + "; repair it with `fulmar archive repair " + id + " --copy DIR`");
    }
    if (context_.obstacle(recording_id, RecordingUse::kExtend) != Obstacle::kNone) {
        return refuse(kFilesAreChanging);
    }
    return Done{};
}

void Recordings::start(Asker asker, const StartRequest& request) {
    const auto begun = begin(asker, request, false);
    if (!begun) {
        context_.sessions.error(asker, begun.error().archive_code, begun.error().message);
    }
}

ArchiveResult<std::int64_t> Recordings::start_quietly(Asker asker, const StartRequest& request) {
    FULMAR_TRY(subscription_id, begin(asker, request, true));
    kept_stops_.try_emplace(subscription_id);
    return subscription_id;
}

void Recordings::signal_stop(const Subscriber& subscriber, const Signal& signal) {
    if (const auto kept = kept_stops_.find(subscriber.id); kept != kept_stops_.end()) {
        kept->second.push_back(signal);
    } else {
        context_.sessions.signal(subscriber.asker, signal);
    }
}

void Recordings::release_stops(Asker asker, std::int64_t subscription_id) {
    if (const auto kept = kept_stops_.extract(subscription_id)) {
        for (const Signal& signal : kept.mapped()) {
            context_.sessions.signal(asker, signal);
        }
    }
}

ArchiveResult<std::int64_t> Recordings::begin(Asker asker, const StartRequest& request, bool is_quiet) {
    FULMAR_TRY_VOID(may_start(request));
    auto channel =
        recording_channel(request.channel, request.stream_id, request.source, context_.has_links());
    if (!channel) {
        return fail(ArchiveErrorCode::kGeneric, channel.error().message);
    }
    if (channel->is_raw && !request.is_local) {
        return fail(ArchiveErrorCode::kUnauthorisedAction,
            "only a client on the archive's machine may have a raw channel recorded: ask over aeron:ipc, or add a topic");
    }
    for (Subscriber& other : subscribers_) {
        const bool overlaps =
            other.sender.empty() || request.sender.empty() || other.sender == request.sender;
        if (other.key != channel->key || !overlaps || other.is_stopping) {
            continue;
        }
        // A client cannot know that the archive has resumed a recording by itself, and asks for it again.
        const bool is_resumed = other.owner != nullptr && other.is_quiet &&
                                (request.sender.empty() || request.sender == other.sender);
        const std::string why = is_resumed ? other.owner->why_kept() : "";
        if (!is_resumed || !why.empty()) {
            return fail(ArchiveErrorCode::kActiveSubscription,
                "recording exists for streamId=" + std::to_string(request.stream_id) +
                    " channel=" + std::string(request.channel) + (why.empty() ? "" : ": " + why));
        }
        stop(other);
    }
    Subscriber& subscriber = subscribers_.emplace_back();
    subscriber.asker = asker;
    subscriber.key = std::move(channel->key);
    subscriber.stripped = std::move(channel->stripped);
    subscriber.original = std::string(request.channel);
    subscriber.sender = request.sender;
    subscriber.stream_id = request.stream_id;
    subscriber.source = request.source;
    subscriber.owner = request.owner;
    subscriber.auto_stop = request.auto_stop;
    subscriber.extends = request.extends;
    subscriber.is_quiet = is_quiet;
    subscriber.search = request.extends >= 0 ? search_end(request.extends) : nullptr;
    SubscriptionHandlers handlers;
    handlers.on_available_image = [this, &subscriber](Image& image) {
        // A recording that began now would keep the subscription from ever stopping.
        if (!subscriber.is_stopping) {
            arrivals_.push_back({&subscriber, &image});
        }
    };
    handlers.on_unavailable_image = [this](Image& image) { forget(image); };
    const bool takes_readers = context_.options.topic_writer_role == LinkRole::kReader &&
                               request.owner != nullptr && !request.owner->why_kept().empty();
    if (const Status asked = subscriber.subscription.ask(context_.client,
            admitting(takes_readers ? link_role_name(LinkRole::kReader) : port::kNoReader,
                channel->subscribed, context_.has_links() && (takes_readers || !request.sender.empty())),
            request.stream_id, std::move(handlers));
        !asked) {
        subscribers_.pop_back();
        return fail(ArchiveErrorCode::kGeneric, asked.error().message);
    }
    subscriber.id = subscriber.subscription.registration_id();
    by_id_.emplace(subscriber.id, &subscriber);
    are_subscribers_idle_ = false;
    return subscriber.id;
}

void Recordings::forget(const Image& image) {
    std::erase_if(arrivals_, [&](const Arrival& arrival) { return arrival.image == &image; });
    for (Subscriber& subscriber : subscribers_) {
        std::erase(subscriber.let_pass, &image);
    }
    for (auto& [id, active] : active_) {
        if (active->image == &image) {
            note_end_of_stream(*active);
            active->image = nullptr;
        }
        if (active->init.image == &image) {
            active->init.image = nullptr;  // it has not run yet: it will end where it began
        }
    }
}

Recordings::Subscriber* Recordings::find_subscriber(std::int64_t id) {
    const auto found = by_id_.find(id);
    return found != by_id_.end() ? found->second : nullptr;
}

void Recordings::stop(Asker asker, const Rights& rights, std::string_view channel, std::int32_t stream_id) {
    auto named = recording_channel(channel, stream_id, SourceLocation::kRemote);
    if (!named) {
        context_.sessions.error(asker, ArchiveErrorCode::kGeneric, named.error().message);
        return;
    }
    Subscriber* found = nullptr;
    for (Subscriber& subscriber : subscribers_) {
        if (subscriber.key == named->key && !subscriber.is_stopping &&
            (found == nullptr || subscriber.sender == rights.peer.name)) {
            found = &subscriber;
        }
    }
    if (found != nullptr) {
        stop_for(asker, rights, *found, 0);
        return;
    }
    context_.sessions.error(asker, ArchiveErrorCode::kUnknownSubscription,
        "no recording found for streamId=" + std::to_string(stream_id) + " channel=" + std::string(channel));
}

void Recordings::stop_subscription(Asker asker, const Rights& rights, std::int64_t subscription_id) {
    Subscriber* subscriber = find_subscriber(subscription_id);
    if (subscriber == nullptr) {
        context_.sessions.error(asker, ArchiveErrorCode::kUnknownSubscription,
            "no recording subscription found for subscriptionId=" + std::to_string(subscription_id));
        return;
    }
    stop_for(asker, rights, *subscriber, 0);
}

void Recordings::stop_recording(Asker asker, const Rights& rights, std::int64_t recording_id) {
    const Catalog& catalog = context_.catalog.catalog();
    if (catalog.find(recording_id) == catalog.size()) {
        context_.sessions.unknown_recording(asker, recording_id);
        return;
    }
    const auto found = active_.find(recording_id);
    if (found == active_.end() || found->second->subscriber->is_stopping) {
        context_.sessions.ok(asker, 0);
        return;
    }
    stop_for(asker, rights, *found->second->subscriber, 1);
}

void Recordings::stop_for(Asker asker, const Rights& rights, Subscriber& subscriber, std::int64_t answer) {
    if (!rights.may_stop(subscriber.sender)) {
        context_.deny(
            asker, rights.refusal("only an operator may stop a recording that another has started"));
        return;
    }
    if (const std::string why = subscriber.owner != nullptr ? subscriber.owner->why_kept() : "";
        !why.empty()) {
        context_.sessions.error(asker, ArchiveErrorCode::kGeneric, "cannot stop the recording: " + why);
        return;
    }
    if (subscriber.owner != nullptr) {
        subscriber.owner->give_up();
    }
    subscriber.stop_askers.push_back(asker);
    subscriber.stop_answers.push_back(answer);
    stop(subscriber);
}

bool Recordings::stop_quietly(std::int64_t subscription_id) {
    Subscriber* subscriber = find_subscriber(subscription_id);
    if (subscriber == nullptr) {
        return false;
    }
    stop(*subscriber);
    return true;
}

void Recordings::stop_all() {
    for (Subscriber& subscriber : subscribers_) {
        stop(subscriber);
    }
}

void Recordings::stop(Subscriber& subscriber) {
    subscriber.is_stopping = true;
    by_id_.erase(subscriber.id);
    are_subscribers_idle_ = false;
    std::erase_if(arrivals_, [&](const Arrival& arrival) { return arrival.subscriber == &subscriber; });
    for (auto& [id, active] : active_) {
        if (active->subscriber == &subscriber) {
            stop(*active);
        }
    }
}

void Recordings::stop(Active& active) {
    active.is_stopping = true;
    if (active.state == Active::State::kRunning) {
        recorder_.commands.send({RecorderCommand::Kind::kStop, active.session.get()});
    }
}

bool Recordings::must_wait(const Arrival& arrival) const {
    const Subscriber& subscriber = *arrival.subscriber;
    const std::int64_t id = subscriber.extends;
    const auto goes_first = [&](const Arrival& other) {
        return other.image->correlation_id() == arrival.image->correlation_id() &&
               yields(subscriber, *other.subscriber);
    };
    return subscriber.subscription == nullptr ||
           (id >= 0 &&
               (is_ending(id) || context_.obstacle(id, RecordingUse::kExtend) == Obstacle::kPassing)) ||
           (subscriber.owner != nullptr && std::ranges::any_of(arrivals_, goes_first));
}

int Recordings::poll() {
    // A subscription's answer goes before what comes of its images.
    int work = recorder_.commands.flush() + (are_subscribers_idle_ ? 0 : poll_subscribers());
    const auto next_arrival = [this] {
        return std::ranges::find_if(arrivals_, [this](const Arrival& each) { return !must_wait(each); });
    };
    for (auto next = next_arrival(); next != arrivals_.end(); next = next_arrival()) {
        const Arrival arrival = *next;
        arrivals_.erase(next);
        on_image(arrival);
        ++work;
    }
    RecordingSession* ended = nullptr;
    while (recorder_.ended.receive(ended)) {
        on_ended(*ended);
        ++work;
    }
    gone_.clear();
    for (auto& [id, active] : active_) {
        work += poll_active(*active);
    }
    for (const std::int64_t id : gone_) {
        active_.erase(id);
    }
    are_subscribers_idle_ = are_subscribers_idle_ && work == 0;
    return work;
}

int Recordings::let_pass(Subscriber& subscriber) {
    int blocks = 0;
    for (Image* image : subscriber.let_pass) {
        // A detached recording goes on where the client's ends, so it must not get ahead of that.
        std::int64_t limit = INT64_MAX;
        for (const auto& [id, active] : active_) {
            if (active->image_id == image->correlation_id() && yields(subscriber, *active->subscriber)) {
                limit = std::min(limit, active->progress->position.load(std::memory_order_relaxed));
            }
        }
        const auto drop = [](std::span<const std::byte>, const BlockInfo&) {};
        const auto length = [&] {
            return static_cast<std::int32_t>(
                std::min<std::int64_t>(limit - image->position(), image->term_length()));
        };
        while (image->position() < limit && image->block_poll(drop, length()) > 0) {
            ++blocks;
        }
    }
    return blocks;
}

/// What is recorded behind half a frame cannot be replayed. Earlier versions cut recordings within frames, so
/// a catalog may have such an end.
std::unique_ptr<FrameSearch> Recordings::search_end(std::int64_t recording_id) {
    const Recording recording = context_.recording_at(context_.catalog.catalog().find(recording_id));
    const auto shape = SegmentShape::of(recording);
    if (!shape) {
        return nullptr;
    }
    return std::make_unique<FrameSearch>(context_.storage, FrameSearch::Subject{.recording_id = recording_id,
                                                               .shape = *shape,
                                                               .start_position = recording.start_position,
                                                               .end_position = recording.stop_position,
                                                               .position = recording.stop_position});
}

std::string Recordings::why_not_extended(const Subscriber& subscriber) {
    if (subscriber.search == nullptr || (!subscriber.search->error() && subscriber.search->found())) {
        return "";
    }
    const std::string what = "cannot extend recording " + std::to_string(subscriber.extends) + ": ";
    return subscriber.search->error()
               ? what + subscriber.search->error()->message
               : what + "it does not end on a frame boundary: " + subscriber.search->why_not() +
                     "; truncate it there first";
}

bool Recordings::await_subscription(Subscriber& subscriber) {
    if (subscriber.search != nullptr && !subscriber.search->is_done()) {
        subscriber.search->poll();
        return true;
    }
    if (const Status looked = subscriber.subscription.look(); !looked) {
        context_.sessions.error(subscriber.asker, ArchiveErrorCode::kGeneric, looked.error().message);
        context_.report(looked.error().code, looked.error().message);
        return false;
    }
    if (subscriber.subscription == nullptr) {
        return true;
    }
    if (const std::string why = why_not_extended(subscriber); !why.empty()) {
        context_.sessions.error(subscriber.asker, ArchiveErrorCode::kInvalidExtension, why);
        subscriber.subscription = {};
        return false;
    }
    subscriber.search.reset();
    if (!subscriber.is_quiet) {
        context_.sessions.ok(subscriber.asker, subscriber.id);
    }
    return true;
}

void Recordings::answer_stop(const Subscriber& subscriber) {
    for (std::size_t i = 0; i < subscriber.stop_askers.size(); ++i) {
        context_.sessions.ok(subscriber.stop_askers[i], subscriber.stop_answers[i]);
    }
}

int Recordings::poll_subscribers() {
    int work = 0;
    are_subscribers_idle_ = true;
    for (auto it = subscribers_.begin(); it != subscribers_.end();) {
        Subscriber& subscriber = *it;
        are_subscribers_idle_ = are_subscribers_idle_ && subscriber.subscription != nullptr &&
                                subscriber.let_pass.empty() && !subscriber.is_stopping;
        if (subscriber.subscription == nullptr) {
            if (!await_subscription(subscriber)) {
                answer_stop(subscriber);
                by_id_.erase(subscriber.id);
                it = subscribers_.erase(it);
                ++work;
                continue;
            }
            if (subscriber.subscription == nullptr) {
                ++it;
                continue;
            }
            ++work;
        }
        work += let_pass(subscriber);
        if (!subscriber.is_stopping || subscriber.active > 0) {
            ++it;
            continue;
        }
        answer_stop(subscriber);
        for (const Signal& signal : subscriber.held_signals) {
            signal_stop(subscriber, signal);
        }
        subscriber.subscription = {};  // Closing it takes its images out through forget().
        it = subscribers_.erase(it);
        ++work;
    }
    return work;
}

bool Recordings::is_ending(std::int64_t recording_id) const {
    const auto found = active_.find(recording_id);
    return found != active_.end() && found->second->state == Active::State::kEnding;
}

bool Recordings::has_publisher(std::int64_t recording_id) const {
    return has_image(recording_id) && active_.at(recording_id)->image->end_of_stream_position() == INT64_MAX;
}

void Recordings::renew(std::int64_t recording_id) {
    if (has_image(recording_id) && !active_.at(recording_id)->is_stopping) {
        stop(*active_.at(recording_id));
    }
}

std::shared_ptr<const LivePosition> Recordings::progress(std::int64_t recording_id) const {
    const auto found = active_.find(recording_id);
    return found != active_.end() ? found->second->progress : nullptr;
}

}  // namespace fulmar::archive
