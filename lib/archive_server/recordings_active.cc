// The recordings themselves: from an image to a stop position in the catalog.
#include <algorithm>

#include "archive_server/event_stream.h"
#include "archive_server/recordings.h"
#include "base/assert.h"

namespace fulmar::archive {

bool Recordings::admit(const Subscriber& subscriber, const Image& image) {
    const LinkPeer* peer = image.peer();
    // Only a topic keeps its subscription against clients.
    if (peer != nullptr && subscriber.owner != nullptr && !subscriber.owner->why_kept().empty()) {
        const std::string why =
            Rights::of(image, context_.client.counters()).why_no_writer(context_.options.topic_writer_role);
        if (!why.empty()) {
            context_.report(ErrorCode::kGeneric, "a publisher of the topic on " + subscriber.stripped +
                                                     " stream " + std::to_string(subscriber.stream_id) +
                                                     " is not recorded: " + why);
            return false;
        }
    }
    if (subscriber.sender.empty() || (peer != nullptr ? peer->name == subscriber.sender
                                                      : context_.link_mode != layout::LinkMode::kRequire)) {
        return true;
    }
    // Gateways may share a channel, and each then sees the others' streams.
    const bool is_anothers =
        peer != nullptr && std::ranges::any_of(subscribers_, [&](const Subscriber& other) {
            return other.sender == peer->name && other.stream_id == subscriber.stream_id;
        });
    if (is_anothers) {
        return false;
    }
    std::string why = "the stream from " + source_identity_of(image) + " is not recorded: the recording of " +
                      subscriber.stripped + " is only for streams of " + subscriber.sender +
                      "; let its own sender ask for it, or a member";
    // A reader must not be able to raise errors in somebody else's session.
    if (!subscriber.is_quiet && (peer == nullptr || peer->acts_as(LinkRole::kGateway))) {
        context_.deny(subscriber.asker, std::move(why));
    } else {
        context_.report(ErrorCode::kGeneric, std::move(why));
    }
    return false;
}

bool Recordings::yields(const Subscriber& resumed, const Subscriber& other) {
    const auto is_archives = [](const Subscriber& each) { return each.owner != nullptr && each.is_quiet; };
    return is_archives(resumed) && !is_archives(other) && !resumed.is_stopping &&
           (other.sender.empty() || other.sender == resumed.sender) && resumed.owner->why_kept().empty();
}

void Recordings::return_image(const Active& ended) {
    if (ended.image == nullptr) {
        return;
    }
    const auto look_again = [this](Subscriber& subscriber, Image* image) {
        std::erase(subscriber.let_pass, image);
        arrivals_.push_back({&subscriber, image});
    };
    // Only a recording that yields or is renewed is stopped without its subscriber.
    if (ended.is_stopping && !ended.subscriber->is_stopping) {
        look_again(*ended.subscriber, ended.image);
    }
    for (Subscriber& other : subscribers_) {
        const auto left = std::ranges::find(other.let_pass, ended.image_id, &Image::correlation_id);
        if (left != other.let_pass.end() && yields(other, *ended.subscriber) &&
            !(*left)->is_end_of_stream()) {
            look_again(other, *left);
        }
    }
}

void Recordings::on_image(const Arrival& arrival) {
    Subscriber& subscriber = *arrival.subscriber;
    Image& image = *arrival.image;
    auto active = std::make_unique<Active>();
    active->subscriber = &subscriber;
    active->image = &image;
    active->image_id = image.correlation_id();
    active->is_extension = subscriber.extends >= 0;
    const auto takes_it = [&](const auto& other) {
        return other.second->image_id == active->image_id && yields(subscriber, *other.second->subscriber);
    };
    if (!admit(subscriber, image) ||
        (subscriber.owner != nullptr && std::ranges::any_of(active_, takes_it))) {
        subscriber.let_pass.push_back(&image);
        return;
    }
    if (!(active->is_extension ? begin_extension(subscriber, image, *active)
                               : begin_new(subscriber, image, *active))) {
        return let_pass(subscriber, image);
    }
    for (auto& [id, other] : active_) {
        if (other->image_id == active->image_id && !other->is_stopping &&
            yields(*other->subscriber, subscriber)) {
            stop(*other);
        }
    }
    const Catalog& catalog = context_.catalog.catalog();
    const Recording recording = catalog.at(catalog.find(active->id));
    if (!active->is_extension) {
        active->ticket = context_.catalog.commit();
    }
    active->progress = std::make_shared<LivePosition>();
    active->progress->position.store(image.position(), std::memory_order_relaxed);
    active->progress->taken.store(image.position(), std::memory_order_relaxed);
    active->progress->latest_ns.store(context_.clock.epoch_ns(), std::memory_order_relaxed);
    auto shape = SegmentShape::of(recording);
    FULMAR_ASSERT(shape.has_value(), "a recording of an image has a shape");
    active->init = {.recording_id = active->id,
        .image = &image,
        .mapping = image.keep_mapped(),
        .shape = *shape,
        .start_position = recording.start_position,
        .position = image.position(),
        .extends = active->is_extension,
        .block_length_max = std::min(context_.options.file_io_max_length, recording.term_buffer_length),
        .recorded = nullptr,
        .written = nullptr,
        .progress = active->progress,
        .clock = &context_.clock};
    ++subscriber.active;
    active_.emplace(active->id, std::move(active));
}

bool Recordings::begin_new(Subscriber& subscriber, Image& image, Active& active) {
    Recording recording;
    recording.control_session_id = 0;
    recording.correlation_id = 0;
    recording.start_timestamp = context_.clock.epoch_ms();
    recording.start_position = image.position();
    recording.initial_term_id = image.initial_term_id();
    recording.segment_file_length =
        std::max(subscriber.owner != nullptr ? subscriber.owner->segment_length()
                                             : context_.options.segment_file_length,
            image.term_length());
    recording.term_buffer_length = image.term_length();
    recording.mtu_length = image.mtu();
    recording.session_id = image.session_id();
    recording.stream_id = subscriber.stream_id;
    recording.stripped_channel = subscriber.stripped;
    recording.original_channel = subscriber.original;
    recording.source_identity = source_identity_of(image);
    auto id = context_.catalog.catalog().add(recording);
    if (!id) {
        context_.sessions.error(subscriber.asker, ArchiveErrorCode::kStorageSpace, id.error().message);
        context_.report(id.error().code, id.error().message);
        return false;
    }
    active.id = *id;
    return true;
}

ArchiveStatus Recordings::may_extend(std::int64_t recording_id, const Image& image) const {
    FULMAR_TRY_VOID(may_extend(recording_id));
    const Catalog& catalog = context_.catalog.catalog();
    const Recording recording = catalog.at(catalog.find(recording_id));
    const auto same = [&](const char* name, std::int64_t ours, std::int64_t theirs) -> ArchiveStatus {
        if (ours == theirs) {
            return Done{};
        }
        return fail(ArchiveErrorCode::kInvalidExtension,
            "cannot extend recording " + std::to_string(recording_id) + ": " + name + " of the image is " +
                std::to_string(theirs) + ", expected " + std::to_string(ours));
    };
    FULMAR_TRY_VOID(same("joinPosition", recording.stop_position, image.join_position()));
    FULMAR_TRY_VOID(same("initialTermId", recording.initial_term_id, image.initial_term_id()));
    FULMAR_TRY_VOID(same("termBufferLength", recording.term_buffer_length, image.term_length()));
    return same("mtuLength", recording.mtu_length, image.mtu());
}

bool Recordings::begin_extension(Subscriber& subscriber, Image& image, Active& active) {
    if (const ArchiveStatus allowed = may_extend(subscriber.extends, image); !allowed) {
        context_.sessions.error(subscriber.asker, allowed.error().archive_code, allowed.error().message);
        context_.report(ErrorCode::kGeneric, allowed.error().message);
        if (subscriber.auto_stop) {
            stop(subscriber);
        }
        return false;
    }
    active.id = subscriber.extends;
    active.session_id = image.session_id();
    cut_behind(active, image.join_position());
    return true;
}

/// What a cut that was interrupted has left behind the end is gone before the catalog calls the recording
/// active: if the archive died in between, it would be taken for recorded.
void Recordings::extend(Active& active) {
    Catalog& catalog = context_.catalog.catalog();
    const Asker& asker = active.subscriber->asker;
    catalog.extend(
        catalog.find(active.id), active.session_id, asker.control_session_id, asker.correlation_id);
    active.ticket = context_.catalog.commit();
    active.cut.reset();
}

int Recordings::poll_active(Active& active) {
    if (active.state == Active::State::kBeginning) {
        if (active.cut != nullptr) {
            if (is_cutting(active)) {
                return 0;
            }
            if (const auto error = active.cut->error()) {
                active.cut.reset();
                end_before_begin(active, error->message);
            } else {
                extend(active);
            }
            return 1;
        }
        if (!context_.catalog.is_persisted(active.ticket)) {
            return 0;
        }
        if (Owner* owner = active.subscriber->owner; owner != nullptr && active.counter_attempts == 0) {
            if (active.is_stopping) {
                stop_unbegun(active);
                return 1;
            }
            const Catalog& catalog = context_.catalog.catalog();
            if (!owner->admit(catalog.at(catalog.find(active.id)), active.image_id)) {
                return 0;
            }
        }
        return await_counters(active);
    }
    if (active.state == Active::State::kRunning) {
        return tell_progress(active);
    }
    if (active.state == Active::State::kEnding && context_.catalog.is_persisted(active.ticket)) {
        if (is_cutting(active)) {
            return 0;
        }
        end(active);
        gone_.push_back(active.id);
        return 1;
    }
    return 0;
}

/// The driver may lack room for counters or commands for a moment. The stream waits meanwhile.
int Recordings::await_counters(Active& active) {
    constexpr Duration kPause = milliseconds(500);
    constexpr int kAttemptsMax = 20;
    if (active.counter_attempts > 0) {
        if (!active.recorded.poll() || !active.written.poll()) {
            return 0;
        }
        const bool has_both = active.recorded.get() != nullptr && active.written.get() != nullptr;
        if (has_both || active.is_stopping || active.counter_attempts == kAttemptsMax) {
            run(active);
            return 1;
        }
        if (context_.now < active.next_attempt) {
            return 0;
        }
    }
    ++active.counter_attempts;
    active.next_attempt = context_.now + kPause;
    // Whoever sees the counter knows of the recording, and will find it from now on.
    const Catalog& catalog = context_.catalog.catalog();
    const Recording recording = catalog.at(catalog.find(active.id));
    if (active.recorded.get() == nullptr) {
        active.recorded = recording_position_counter(context_.client, recording, context_.archive_id);
    }
    if (active.written.get() == nullptr) {
        active.written = recording_written_counter(context_.client, recording, context_.archive_id);
    }
    return 1;
}

int Recordings::tell_progress(Active& active) {
    const std::int64_t position = active.progress->position.load(std::memory_order_acquire);
    if (position <= active.told_at || !context_.events.progress(active.id, active.begun_at, position)) {
        return 0;
    }
    active.told_at = position;
    return 1;
}

void Recordings::end_before_begin(Active& active, const std::string& why) {
    const std::string message = "recording " + std::to_string(active.id) + " cannot begin: " + why;
    context_.sessions.error(active.subscriber->asker, ArchiveErrorCode::kGeneric, message);
    context_.report(ErrorCode::kGeneric, message);  // The asker may have left long ago.
    stop_unbegun(active);
    pass_on(active);
}

void Recordings::stop_unbegun(Active& active) {
    Catalog& catalog = context_.catalog.catalog();
    catalog.set_stop(catalog.find(active.id), active.init.position, context_.clock.epoch_ms());
    active.ticket = context_.catalog.commit();
    active.state = Active::State::kEnding;
}

void Recordings::run(Active& active) {
    if (active.recorded.get() == nullptr || active.written.get() == nullptr) {
        // Without its counter nobody could follow it: the recording ends where it began.
        const std::string why =
            active.recorded.get() == nullptr ? active.recorded.error() : active.written.error();
        return end_before_begin(active, "its counter: " + why);
    }
    active.init.recorded = active.recorded.get();
    active.init.written = active.written.get();
    active.recorded.set(active.init.position);
    active.written.set(active.init.position);
    if (active.subscriber->owner != nullptr) {
        active.subscriber->owner->prepare(active.init);
    }
    const std::int64_t position = active.init.position;
    active.session = std::make_unique<RecordingSession>(
        std::move(active.init), recorder_.storage(), context_.options.writer);
    active.state = Active::State::kRunning;
    recorder_.commands.send({RecorderCommand::Kind::kAdd, active.session.get()});
    if (active.is_stopping) {
        recorder_.commands.send({RecorderCommand::Kind::kStop, active.session.get()});
    }
    active.begun_at = position;
    active.told_at = position;
    const Catalog& catalog = context_.catalog.catalog();
    context_.events.started(catalog.at(catalog.find(active.id)), position);
    context_.sessions.signal(active.subscriber->asker,
        {.signal = active.is_extension ? RecordingSignal::kExtend : RecordingSignal::kStart,
            .recording_id = active.id,
            .subscription_id = active.subscriber->id,
            .position = position});
}

namespace {

void add(WriterCounts& sum, const WriterCounts& more) {
    sum.bytes += more.bytes;
    sum.writes += more.writes;
    sum.syncs += more.syncs;
    sum.write_ns_max = std::max(sum.write_ns_max, more.write_ns_max);
    sum.write_ns_total += more.write_ns_total;
    sum.sync_ns_max = std::max(sum.sync_ns_max, more.sync_ns_max);
}

}  // namespace

void Recordings::pass_on(Active& active) {
    if (active.image != nullptr) {
        let_pass(*active.subscriber, *active.image);
    }
}

void Recordings::let_pass(Subscriber& subscriber, Image& image) {
    if (subscriber.owner != nullptr) {
        subscriber.owner->on_failure();
    }
    if (subscriber.owner == nullptr || subscriber.owner->lets_pass()) {
        subscriber.let_pass.push_back(&image);
    }
}

void Recordings::try_again(Subscriber& subscriber) {
    for (Image* image : std::exchange(subscriber.let_pass, {})) {
        arrivals_.push_back({&subscriber, image});
    }
}

void Recordings::note_end_of_stream(Active& active) {
    if (active.image != nullptr && !active.image->is_publication_revoked()) {
        active.end_of_stream = active.image->end_of_stream_position();
    }
}

void Recordings::on_ended(RecordingSession& session) {
    Active& active = *active_.at(session.recording_id());
    add(written_, session.counts());
    Catalog& catalog = context_.catalog.catalog();
    // A search by time trusts that no message came later, even if the clock was set back.
    const std::int64_t latest_ms = active.progress->latest_ns.load(std::memory_order_relaxed) / 1'000'000;
    catalog.set_stop(
        catalog.find(active.id), session.end_position(), std::max(context_.clock.epoch_ms(), latest_ms));
    active.ticket = context_.catalog.commit();
    active.state = Active::State::kEnding;
    // SYNC(recording.position): release, though nothing of the files changes: after an error it may go back.
    active.progress->position.store(session.end_position(), std::memory_order_release);
    if (session.error()) {
        context_.sessions.error(active.subscriber->asker,
            session.error()->code == ErrorCode::kStorageSpace ? ArchiveErrorCode::kStorageSpace
                                                              : ArchiveErrorCode::kGeneric,
            session.error()->message);
        context_.report(session.error()->code, session.error()->message);
        cut_behind(active, session.submitted_position());
        pass_on(active);
    }
}

/// What lies behind the end of a recording whose writer failed, or whose truncation was interrupted, is
/// neither known to be there nor not to be. It goes when the catalog says where the end is; if that fails as
/// well, the next start or extension cuts.
void Recordings::cut_behind(Active& active, std::int64_t until) {
    const Catalog& catalog = context_.catalog.catalog();
    const Recording recording = catalog.at(catalog.find(active.id));
    const auto shape = SegmentShape::of(recording);
    FULMAR_ASSERT(shape.has_value(), "it was recorded");
    Truncation::Cut cut{.recording_id = active.id,
        .shape = *shape,
        .start_position = recording.start_position,
        .position = recording.stop_position,
        .is_kept_sound = active.session != nullptr};  // a writer that failed says so
    const std::int64_t first = segment_base(
        recording.start_position, recording.stop_position, shape->term_length, shape->segment_length);
    for (std::int64_t base = first; base <= until; base += shape->segment_length) {
        if (base >= cut.position || cut.position == cut.start_position) {
            cut.bases.push_back(base);
        }
    }
    active.cut = std::make_unique<Truncation>(context_.storage, std::move(cut));
}

bool Recordings::is_cutting(Active& active) {
    if (active.cut == nullptr) {
        return false;
    }
    active.cut->poll();
    if (active.cut->is_done() && active.cut->error()) {
        context_.report(active.cut->error()->code, active.cut->error()->message);
    }
    return !active.cut->is_done();
}

void Recordings::end(Active& active) {
    Subscriber& subscriber = *active.subscriber;
    // SYNC(recording.ended): release; position is final.
    active.progress->has_ended.store(true, std::memory_order_release);
    const Signal signal{.signal = RecordingSignal::kStop,
        .recording_id = active.id,
        .subscription_id = subscriber.id,
        .position = active.progress->position.load(std::memory_order_relaxed)};
    if (active.session != nullptr) {
        context_.events.stopped(active.id, active.begun_at, signal.position);
    }
    if (subscriber.owner != nullptr) {
        note_end_of_stream(active);
        subscriber.owner->on_end(active.id, signal.position >= active.end_of_stream);
    }
    return_image(active);
    --subscriber.active;
    if (subscriber.auto_stop && !subscriber.is_stopping) {
        stop(subscriber);
    }
    if (subscriber.is_stopping) {
        subscriber.held_signals.push_back(signal);
    } else {
        signal_stop(subscriber, signal);
    }
}

}  // namespace fulmar::archive
