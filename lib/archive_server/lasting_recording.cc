#include "archive_server/lasting_recording.h"

#include <algorithm>

#include "archive_server/channels.h"
#include "base/plant.h"

namespace fulmar::archive {
namespace {

/// Each attempt that fails late leaves an empty recording in the catalog.
constexpr Duration kSubscribeAgain = milliseconds(500);
/// A subscription that works for a moment between two failures does not end the trouble.
constexpr Duration kTroubleLinger = milliseconds(1500);

}  // namespace

LastingRecording::LastingRecording(
    ServerContext& context, Recordings& recordings, const std::string& name, std::string what)
    : context_(context),
      recordings_(recordings),
      what_(std::move(what)),
      unrecorded_(archive_counter(context.client, counter_type::kTopicUnrecorded,
          "not recorded: topic=" + name, context.archive_id)) {}

void LastingRecording::want(std::optional<StreamNote> stream) {
    if (stream != wanted_) {
        unsubscribe();
        wanted_ = std::move(stream);
        next_try_ = {};
    }
}

void LastingRecording::adopt(Recordings::Subscriber& subscriber) {
    wanted_ = {subscriber.original, subscriber.stream_id, subscriber.source, subscriber.sender};
    subscription_id_ = subscriber.id;
    subscriber.owner = this;
}

bool LastingRecording::is_in_use() const {
    return std::ranges::any_of(
        recordings_.subscribers(), [this](const Recordings::Subscriber& each) { return each.owner == this; });
}

void LastingRecording::unsubscribe() {
    if (const auto id = std::exchange(subscription_id_, std::nullopt)) {
        (void)recordings_.stop_quietly(*id);
    }
    is_recording_ = false;
}

void LastingRecording::subscribe(const std::optional<Error>& obstacle) {
    next_try_ = context_.now + kSubscribeAgain;
    ArchiveResult<std::int64_t> started = Unexpected{ArchiveError(obstacle.value_or(Error{}))};
    if (recordings_.free_space() < static_cast<std::uint64_t>(room_needed())) {
        started = fail(ArchiveErrorCode::kStorageSpace, "the disk has no room for its segments: make room");
    } else if (!obstacle) {
        started = recordings_.start_owned({.channel = wanted_->channel,
            .stream_id = wanted_->stream_id,
            .source = wanted_->source,
            .sender = wanted_->sender,
            .owner = this,
            .is_local = true});
    }
    if (started) {
        subscription_id_ = *started;
        return;
    }
    const ArchiveError& error = started.error();
    if (error.archive_code == ArchiveErrorCode::kActiveSubscription && accept_other()) {
        troubled_until_ = {};
        return;
    }
    troubled_until_ = context_.now + kTroubleLinger;
    // The free space changes all the time, and each other text is another line in the log.
    context_.report(error.code,
        what_ + " is not recorded: " +
            (error.code == ErrorCode::kStorageSpace
                    ? "the disk is full, or has less free than low-storage-space-threshold: make room"
                    : error.message));
}

void LastingRecording::try_again(Recordings::Subscriber& subscriber) {
    troubled_until_ = context_.now + kTroubleLinger;
    const std::int64_t needed = std::max(room_needed(), context_.options.low_storage_space_threshold);
    if (context_.now >= next_try_ && std::cmp_greater(recordings_.free_space(), needed)) {
        next_try_ = context_.now + kSubscribeAgain;
        has_failed_ = false;
        recordings_.try_again(subscriber);
    }
}

int LastingRecording::keep_up(const std::optional<Error>& obstacle) {
    const bool was_recording = is_recording_;
    if (subscription_id_) {
        Recordings::Subscriber* subscriber = recordings_.find_subscriber(*subscription_id_);
        if (has_failed_ && subscriber != nullptr && lets_pass()) {
            try_again(*subscriber);
        } else if (std::exchange(has_failed_, false) || subscriber == nullptr) {
            // The next subscription gets what the stream still has.
            unsubscribe();
            next_try_ = FULMAR_PLANTED(kTopicGivenUp) ? Instant::never() : next_try_;
            troubled_until_ = context_.now + kTroubleLinger;
        } else {
            is_recording_ = subscriber->subscription != nullptr;
        }
    } else if (wanted_ && context_.now >= next_try_ && !is_in_use()) {
        has_failed_ = false;
        subscribe(obstacle);
    }
    (void)unrecorded_.poll();
    unrecorded_.set(wanted_ && context_.now < troubled_until_ ? 1 : 0);
    return was_recording != is_recording_ ? 1 : 0;
}

class DetachedRecordings::One final : public LastingRecording {
  public:
    One(ServerContext& context, Recordings& recordings, NotesFile& file, const StreamNote& stream)
        : LastingRecording(context, recordings, "stream:" + std::to_string(stream.stream_id),
              "stream " + std::to_string(stream.stream_id) + " of " + stream.channel),
          file_(file) {
        want(stream);
    }

    using LastingRecording::adopt;

    [[nodiscard]] std::int32_t segment_length() const override {
        return context_.options.segment_file_length;
    }
    bool admit(const Recording& /*recording*/, std::int64_t /*image_id*/) override { return true; }
    void on_end(std::int64_t /*recording_id*/, bool /*is_whole*/) override {}
    [[nodiscard]] std::string why_kept() const override { return ""; }
    [[nodiscard]] bool lets_pass() const override { return true; }
    void give_up() override {
        if (wanted()) {
            file_.notes().detached.remove(*wanted());
            file_.save();
            want(std::nullopt);
        }
    }

  private:
    bool accept_other() override { return true; }

    NotesFile& file_;
};

DetachedRecordings::DetachedRecordings(ServerContext& context, Recordings& recordings, NotesFile& file)
    : context_(context), recordings_(recordings), file_(file) {}

DetachedRecordings::~DetachedRecordings() = default;

void DetachedRecordings::resume() {
    for (const StreamNote& stream : file_.notes().detached) {
        all_.emplace_back(context_, recordings_, file_, stream);
    }
}

NotesFile::Ticket DetachedRecordings::keep(Recordings::Subscriber& subscriber) {
    if (subscriber.owner == nullptr) {
        (void)forget(subscriber.original, subscriber.stream_id);
        const StreamNote& stream = file_.notes().detached.emplace_back(
            StreamNote{subscriber.original, subscriber.stream_id, subscriber.source, subscriber.sender});
        all_.emplace_back(context_, recordings_, file_, stream).adopt(subscriber);
    }
    return file_.save();
}

bool DetachedRecordings::forget(std::string_view channel, std::int32_t stream_id) {
    const auto named = recording_channel(channel, stream_id, SourceLocation::kRemote);
    for (One& one : all_) {
        if (named && one.wanted() && !one.is_recording()) {
            const auto own =
                recording_channel(one.wanted()->channel, one.wanted()->stream_id, SourceLocation::kRemote);
            if (own && own->key == named->key) {
                one.give_up();
                return std::ranges::none_of(
                    recordings_.subscribers(), [&](const Recordings::Subscriber& other) {
                        return other.key == own->key && !other.is_stopping;
                    });
            }
        }
    }
    return false;
}

int DetachedRecordings::poll() {
    int work = 0;
    for (One& one : all_) {
        work += one.keep_up();
    }
    all_.remove_if([](const One& one) { return !one.wanted() && !one.is_in_use(); });
    return work;
}

}  // namespace fulmar::archive
