#include "archive_server/replays.h"

#include <algorithm>

#include "archive/auth.h"
#include "archive/listed_damage.h"
#include "archive_server/channels.h"
#include "base/printable.h"
#include "config/aliases.h"
#include "config/channel_uri.h"
#include "config/raw_keys.h"

namespace fulmar::archive {
namespace {

constexpr std::int64_t kFollow = -1;
constexpr std::int64_t kAllThereIs = -2;

}  // namespace

Replays::Replays(ServerContext& context, Recordings& recordings, Replayer& replayer, std::uint64_t seed)
    : context_(context), recordings_(recordings), replayer_(replayer), draws_(seed, 1) {}

void Replays::start(Asker asker, const Request& request) {
    auto uri = config::ChannelUri::parse(request.channel);
    if (uri && uri->find("alias") == config::as_in_0_5(config::kTopicReplayAlias)) {
        uri->set("alias", config::kTopicReplayAlias);
    }
    const bool is_of_topic = uri && uri->find("alias") == config::kTopicReplayAlias;
    const ServerOptions& options = context_.options;
    const std::int32_t count = is_of_topic ? options.max_topic_replays : options.max_concurrent_replays;
    if (std::ranges::count_if(
            replays_, [&](const auto& other) { return is_of_topic || !other->is_of_topic; }) >= count) {
        context_.sessions.error(
            asker, ArchiveErrorCode::kMaxReplays, "max concurrent replays reached " + std::to_string(count));
        return;
    }
    // A topic would take the replay for a publisher on the archive's own driver.
    if (const std::string why = request.rights.why_no_writer(options.topic_writer_role);
        !why.empty() && std::ranges::any_of(recordings_.subscribers(), [&](const auto& each) {
            return each.stream_id == request.stream_id && each.source == SourceLocation::kLocal &&
                   each.owner != nullptr && !each.owner->why_kept().empty() &&
                   !each.stripped.starts_with("aeron:ipc");
        })) {
        return context_.deny(asker, "stream " + std::to_string(request.stream_id) +
                                        " is a topic's, so replay to another one: " + why);
    }
    const Catalog& catalog = context_.catalog.catalog();
    const std::size_t index = catalog.find(request.recording_id);
    if (index == catalog.size()) {
        context_.sessions.unknown_recording(asker, request.recording_id);
        return;
    }
    const Recording recording = context_.recording_at(index);
    auto replay = std::make_unique<Replay>();
    replay->asker = asker;
    replay->is_of_topic = is_of_topic;
    replay->init.needs_checksums = is_of_topic && options.requires_checksums;
    replay->rights = request.rights;
    if (const ControlSession* session = context_.sessions.find(asker.control_session_id)) {
        replay->client = session->description();
        replay->principal = session->principal();
        replay->init.gate = is_of_topic ? session->gate : nullptr;
    }
    if (!set_range(asker, request, recording, replay->init)) {
        return;
    }
    // A position that is none of a frame's is refused by the session, which knows what is near.
    const std::int64_t aligned = replay->init.position - replay->init.position % wire::kFrameAlignment;
    auto channel = replay_channel(is_of_topic ? uri->text() : request.channel, recording, aligned,
        request.image_correlation_id, request.rights, context_.options);
    if (!channel && channel.error().archive_code == ArchiveErrorCode::kUnauthorisedAction) {
        context_.deny(asker, channel.error().message);
        return;
    }
    if (!channel) {
        context_.sessions.error(asker, channel.error().archive_code, channel.error().message);
        return;
    }
    if (const Status asked = replay->publication.ask(context_.client, *channel, request.stream_id); !asked) {
        context_.sessions.error(
            asker, ArchiveErrorCode::kGeneric, "failed to process replayChannel - " + asked.error().message);
        return;
    }
    replays_.push_back(std::move(replay));
}

bool Replays::set_range(
    Asker asker, const Request& request, const Recording& recording, ReplaySession::Init& init) {
    const auto refuse = [&](ArchiveErrorCode code, const std::string& why) {
        context_.sessions.error(asker, code, why);
        return false;
    };
    const std::string id = std::to_string(recording.id);
    auto shape = SegmentShape::of(recording);
    if (!shape) {
        return refuse(ArchiveErrorCode::kGeneric, shape.error().message);
    }
    init.recording_id = recording.id;
    init.shape = *shape;
    init.session_id = recording.session_id;
    init.start_position = recording.start_position;
    init.stop_position = recording.stop_position;
    init.live = recordings_.progress(recording.id);
    init.counters = context_.client.counters();
    std::int64_t limit =
        init.live != nullptr ? init.live->position.load(std::memory_order_acquire) : recording.stop_position;
    if (request.limit_counter_id != kNullCounterId) {
        if (!init.counters.is_allocated(request.limit_counter_id)) {
            return refuse(ArchiveErrorCode::kGeneric,
                "unable to use replay limit counter id=" + std::to_string(request.limit_counter_id) +
                    ": there is no such counter");
        }
        init.limit_counter_id = request.limit_counter_id;
        init.limit_registration_id = init.counters.registration_id(request.limit_counter_id);
        init.limit = init.counters.value(request.limit_counter_id);
        limit = std::min(limit, init.limit);
    }
    // Whether more may come than there is now.
    const bool is_open = init.live != nullptr || request.limit_counter_id != kNullCounterId;
    init.checks_frames = context_.options.checks_replayed_frames;
    init.keeps_overruns = config::is_raw_channel(recording.stripped_channel);
    init.position = request.position == kNullValue ? recording.start_position : request.position;
    const std::string at = std::to_string(init.position);
    if (init.position < recording.start_position) {
        return refuse(ArchiveErrorCode::kInvalidPosition,
            "requested replay start position=" + at + " is less than recording start position=" +
                std::to_string(recording.start_position) + " for recording " + id);
    }
    if (request.position != kNullValue && recording.stop_position != kNullValue &&
        init.position >= recording.stop_position) {
        return refuse(ArchiveErrorCode::kInvalidPosition,
            "requested replay start position=" + at + " must be less than highest recorded position=" +
                std::to_string(recording.stop_position) + " for recording " + id);
    }
    if (request.file_io_max_length > 0 && request.file_io_max_length < recording.mtu_length) {
        return refuse(
            ArchiveErrorCode::kGeneric, "fileIoMaxLength=" + std::to_string(request.file_io_max_length) +
                                            " < mtuLength=" + std::to_string(recording.mtu_length));
    }
    init.read_length = std::max(context_.options.file_io_max_length, recording.mtu_length);
    if (request.file_io_max_length > 0) {
        init.read_length = std::min(init.read_length, request.file_io_max_length);
    }
    if (is_open && init.position > limit) {
        return refuse(ArchiveErrorCode::kInvalidPosition,
            "requested replay start position=" + at +
                " must be less than the limit position=" + std::to_string(limit) + " for recording " + id);
    }
    const std::int64_t available = is_open ? INT64_MAX - init.position : limit - init.position;
    std::int64_t length = available;
    if (request.length == kAllThereIs) {
        length = limit - init.position;
        if (length == 0) {
            return refuse(ArchiveErrorCode::kEmptyRecording,
                "there is nothing to replay: recording " + id + " has nothing at " + at);
        }
    } else if (request.length != kFollow) {
        length = std::min(request.length, available);
    }
    if (length < 0) {
        return refuse(ArchiveErrorCode::kGeneric,
            "replay length must be positive: replayLength=" + std::to_string(length) + ", length=" +
                std::to_string(request.length) + ", replayPosition=" + at + " for recording " + id);
    }
    if (context_.obstacle(recording.id, RecordingUse::kReplay) != Obstacle::kNone) {
        return refuse(
            ArchiveErrorCode::kGeneric, "cannot start replay of recording " + id + ": " + kFilesAreChanging);
    }
    init.end = init.position + length;
    return true;
}

void Replays::stop(Asker asker, const Rights& rights, std::int64_t replay_session_id) {
    for (auto& replay : replays_) {
        // A replay has no id before it has a session.
        if (replay->session != nullptr && replay->id == replay_session_id) {
            if (!rights.may_stop(replay->rights.peer.name)) {
                context_.deny(asker, rights.refusal("only an operator may stop another's replay"));
                return;
            }
            stop(*replay);
            stops_.push_back({asker, replay->init.recording_id});
            return;
        }
    }
    context_.sessions.ok(asker);
}

void Replays::stop_all(Asker asker, const Rights& rights, std::int64_t recording_id) {
    stop_all_quietly(recording_id, rights);
    stops_.push_back({asker, recording_id});
}

int Replays::answer_stops() {
    const auto answer = [this](const Stop& asked) {
        const bool is_done = std::ranges::none_of(replays_, [&](const auto& replay) {
            return replay->is_stopping &&
                   (asked.recording_id == kNullValue || replay->init.recording_id == asked.recording_id);
        });
        if (is_done) {
            context_.sessions.ok(asked.asker);
        }
        return is_done;
    };
    return static_cast<int>(std::erase_if(stops_, answer));
}

void Replays::stop_all_quietly(std::int64_t recording_id, const Rights& rights) {
    for (auto& replay : replays_) {
        if ((recording_id == kNullValue || replay->init.recording_id == recording_id) &&
            rights.may_stop(replay->rights.peer.name)) {
            stop(*replay);
        }
    }
}

void Replays::stop_before(std::int64_t recording_id, std::int64_t position) {
    for (auto& replay : replays_) {
        if (replay->init.recording_id == recording_id && replay->position() < position) {
            stop(*replay);
        }
    }
}

void Replays::stop(Replay& replay) {
    if (replay.is_stopping || replay.is_over) {
        return;
    }
    replay.is_stopping = true;
    if (replay.session != nullptr) {
        replayer_.commands.send({ReplayerCommand::Kind::kStop, replay.session.get()});
    } else {
        replay.publication = {};
        end(replay);
    }
}

void Replays::end(Replay& replay) {
    if (!replay.is_answered) {
        context_.sessions.error(replay.asker, ArchiveErrorCode::kGeneric,
            "replay of recording " + std::to_string(replay.init.recording_id) +
                " was stopped before it began, by a truncation or a request to stop all replays");
    }
    replay.is_over = true;
}

int Replays::poll() {
    int work = replayer_.commands.flush();
    ReplayerEvent event;
    while (replayer_.events.receive(event)) {
        on_event(event);
        ++work;
    }
    const Authenticator* logins = context_.options.authenticator;
    const bool checks_logins = logins != nullptr && context_.now >= check_logins_at_;
    if (checks_logins) {
        check_logins_at_ = context_.now + context_.options.session_liveness_interval;
    }
    for (auto& replay : replays_) {
        if (checks_logins && !logins->knows(replay->principal)) {
            stop(*replay);
        }
        if (replay->session == nullptr && !replay->is_over) {
            begin(*replay);
        }
    }
    work += static_cast<int>(std::erase_if(replays_, [](const auto& replay) { return replay->is_over; }));
    std::erase_if(tokens_, [&](const Token& token) { return context_.now > token.until; });
    return work + answer_stops();
}

void Replays::begin(Replay& replay) {
    if (const Status looked = replay.publication.look(); !looked) {
        const bool lacks_room = replay.is_of_topic && looked.error().code == ErrorCode::kStorageSpace;
        context_.sessions.error(replay.asker,
            lacks_room ? ArchiveErrorCode::kMaxReplays : ArchiveErrorCode::kGeneric,
            "failed to create replay publication - " + looked.error().message);
        replay.is_over = true;
        return;
    }
    if (replay.publication == nullptr) {
        return;
    }
    replay.id = next_id_++ << 32 | static_cast<std::uint32_t>(replay.publication->session_id());
    ReplaySession::Init init = replay.init;
    init.publication = replay.publication.get();
    init.connect_timeout = context_.options.connect_timeout;
    init.now = context_.now;
    replay.session = std::make_unique<ReplaySession>(std::move(init), replayer_.storage());
    replayer_.commands.send({ReplayerCommand::Kind::kAdd, replay.session.get()});
}

void Replays::on_event(const ReplayerEvent& event) {
    const auto found = std::find_if(replays_.begin(), replays_.end(),
        [&](const auto& replay) { return replay->session.get() == event.session; });
    Replay& replay = **found;
    if (event.kind == ReplayerEvent::Kind::kReady) {
        context_.sessions.ok(replay.asker, replay.id);
        replay.is_answered = true;
        return;
    }
    using Outcome = ReplaySession::Outcome;
    if (replay.session->outcome() == Outcome::kFailed) {
        std::string why = replay.session->error();
        if (replay.session->lacks_subscriber() && !replay.rights.peer.acts_as(LinkRole::kOperator)) {
            why += "; it goes only to " + replay.rights.peer.name + ", unless an operator asks for it";
        }
        context_.sessions.error(replay.asker, replay.session->error_code(), why);
        replay.is_answered = true;
        if (const auto& damage = replay.session->damage()) {
            context_.note_damage(*damage);
            context_.report(ErrorCode::kGeneric, replay.session->error());
        }
    }
    // A topic's reader asks again, and needs the sound messages before the damage.
    if (replay.session->outcome() != Outcome::kCompleted &&
        !(replay.is_of_topic && replay.session->damage())) {
        replay.publication->revoke();
    }
    end(replay);
}

void Replays::give_token(Asker asker, std::int64_t recording_id) {
    const Catalog& catalog = context_.catalog.catalog();
    if (catalog.find(recording_id) == catalog.size()) {
        context_.sessions.unknown_recording(asker, recording_id);
        return;
    }
    const auto held = std::ranges::count(tokens_, asker.control_session_id, &Token::control_session_id);
    if (static_cast<std::size_t>(held) >= kTokensMax) {
        context_.sessions.error(asker, ArchiveErrorCode::kMaxReplays,
            "the session holds " + std::to_string(held) +
                " unused replay tokens; use them or let them expire");
        return;
    }
    std::int64_t token = kNullValue;
    while (token == kNullValue) {
        token = static_cast<std::int64_t>(draws_.next());
    }
    tokens_.push_back(
        {token, recording_id, asker.control_session_id, context_.now + context_.options.connect_timeout});
    context_.sessions.ok(asker, token);
}

bool Replays::take_token(std::int64_t token, std::int64_t recording_id, std::int64_t* session_id) {
    const auto found = std::find_if(tokens_.begin(), tokens_.end(),
        [&](const Token& known) { return known.token == token && known.recording_id == recording_id; });
    if (found == tokens_.end() || context_.now > found->until) {
        return false;
    }
    *session_id = found->control_session_id;
    tokens_.erase(found);
    return true;
}

void Replays::forget_tokens(std::int64_t control_session_id) {
    std::erase_if(
        tokens_, [&](const Token& token) { return token.control_session_id == control_session_id; });
}

bool Replays::is_replaying(std::int64_t recording_id) const {
    return lowest_position(recording_id) != INT64_MAX;
}

const Replays::Replay* Replays::find_lowest(std::int64_t recording_id) const {
    const Replay* lowest = nullptr;
    for (const auto& replay : replays_) {
        if (replay->init.recording_id == recording_id && !replay->is_over &&
            (lowest == nullptr || replay->position() < lowest->position())) {
            lowest = replay.get();
        }
    }
    return lowest;
}

std::int64_t Replays::lowest_position(std::int64_t recording_id) const {
    const Replay* lowest = find_lowest(recording_id);
    return lowest != nullptr ? lowest->position() : INT64_MAX;
}

std::string Replays::explain_lowest(std::int64_t recording_id) const {
    const Replay& lowest = *find_lowest(recording_id);
    return "; the replay for " + base::printable(lowest.client) + " is at position " +
           std::to_string(lowest.position()) + ": wait for it, or run `fulmar archive stop --replays " +
           std::to_string(recording_id) + "`";
}

}  // namespace fulmar::archive
