#include "cluster_bridge/snapshot_archive.h"

#include <algorithm>
#include <array>
#include <bit>

#include "archive_server/counters.h"
#include "base/plant.h"
#include "client/offer_again.h"
#include "cluster_bridge/container_watch.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::bridge {
namespace {

/// A user's own archive on the same driver needs another id.
constexpr std::int64_t kArchiveId = 7183;
constexpr std::size_t kArchiveSessionsMax = 64;
constexpr std::size_t kArchiveAnswersMax = 64;
constexpr std::size_t kArchiveErrorMax = 512;
constexpr Duration kArchiveSessionTimeout = seconds(10);
constexpr const char* kOnlySnapshots =
    "the member's archive only takes and loads the service's snapshot: for other recordings run fulmar-archive, "
    "and give the member and its container another container.archive-stream";

/// Nearly all requests begin as this one does.
template <sbe::Name kField>
constexpr std::size_t kInRequest =
    sbe::header_length<archive::KeepAliveRequest> + sbe::offset_of<archive::KeepAliveRequest, kField>;

}  // namespace

bool SnapshotArchive::on_request(Bytes request, Instant now) {
    if (const auto hello = Request<archive::AuthConnectRequest>::decode(request)) {
        connect(*hello, now);
        return true;
    }
    if (const auto close = Request<archive::CloseSessionRequest>::decode(request)) {
        sessions_.erase(close->get<"controlSessionId">());
        return true;
    }
    if (!sbe::read_header<archive::ControlSchema>(request) ||
        request.size() < sbe::encoded_length<archive::KeepAliveRequest>) {
        return false;
    }
    const auto found =
        sessions_.find(base::load_le<std::int64_t>(request.data(), kInRequest<"controlSessionId">));
    if (found == sessions_.end() || found->second.answers.size() >= kArchiveAnswersMax) {
        return false;
    }
    Session& session = found->second;
    const auto correlation_id = base::load_le<std::int64_t>(request.data(), kInRequest<"correlationId">);
    if (const auto replay = Request<archive::ReplayRequest>::decode(request)) {
        if (const Status started = start_replay(*replay, session.replay); !started) {
            session.answers.push_back({correlation_id, 0, started.error().message});
        }
    } else if (!Request<archive::KeepAliveRequest>::decode(request)) {
        const Result<std::int64_t> value = serve(request);
        session.answers.push_back({correlation_id, value ? *value : 0, value ? "" : value.error().message});
    }
    return true;
}

void SnapshotArchive::connect(const Request<archive::AuthConnectRequest>& request, Instant now) {
    const std::int64_t id = client_.next_correlation_id();
    Session session{.responses = {},
        .answers = {{request.get<"correlationId">(), id}},
        .ends_at = now + kArchiveSessionTimeout,
        .replay = {}};
    if (sessions_.size() < kArchiveSessionsMax &&
        session.responses.ask(
            client_, std::string(request.data<"responseChannel">()), request.get<"responseStreamId">())) {
        sessions_.emplace(id, std::move(session));
    }
}

Result<std::int64_t> SnapshotArchive::serve(Bytes request) {
    if (Request<archive::ArchiveIdRequest>::decode(request)) {
        return kArchiveId;
    }
    if (Request<archive::FindLastMatchingRecordingRequest>::decode(request)) {
        return recording_id_;
    }
    if (Request<archive::RecordingPositionRequest>::decode(request)) {
        return position_;
    }
    const auto start = Request<archive::StartRecordingRequest2>::decode(request);
    if (!start || !std::exchange(is_expected_, false)) {
        return fail(ErrorCode::kNotSupported, kOnlySnapshots);
    }
    const std::string channel(start->data<"channel">());
    if (!channel.starts_with(kIpc)) {
        return fail(ErrorCode::kInvalidChannel, "the container's snapshotChannel must be aeron:ipc");
    }
    FULMAR_TRY_VOID(recording_.ask(client_, channel, start->get<"streamId">()));
    return recording_.registration_id();
}

void SnapshotArchive::expect_recording(std::int64_t id) {
    is_expected_ = true;
    recording_id_ = id;
    position_ = 0;
}

int SnapshotArchive::record() {
    if (const Status looked = recording_.look(); !looked) {
        failure_ = looked.error().message;
    }
    if (recording_ == nullptr || recording_->has_no_images()) {
        return 0;
    }
    Image& image = *recording_->images()[0];
    if (!position_counter_.is_asked()) {
        (void)frames_.begin(image.mtu());
        position_counter_ = archive::recording_position_counter(client_,
            {.id = recording_id_,
                .session_id = image.session_id(),
                .stream_id = image.stream_id(),
                .stripped_channel = kIpc,
                .original_channel = kIpc,
                .source_identity = kIpc},
            kArchiveId);
    }
    // After a failure the stream is still read to its end, or the container would wait for ever.
    const auto keep = [this](Bytes block, const BlockInfo& /*info*/) {
        if (failure_.empty() && !frames_.add(block)) {
            failure_ = "the Java container has written malformed frames";
        } else if (frames_.length() > options_.snapshot_max) {
            failure_ = "the Java service has written more than " +
                       std::to_string(options_.snapshot_max >> 20) +
                       " MiB, with 32 bytes for each frame: write less, or write longer messages";
            frames_.clear();
        }
    };
    const std::int64_t length = image.block_poll(keep, SnapshotFrames::kBlockMax);
    position_ = image.position();
    (void)position_counter_.poll();
    position_counter_.set(position_);
    return length > 0 ? 1 : 0;
}

std::string SnapshotArchive::end_recording() {
    if (failure_.empty() && frames_.length() == 0) {
        failure_ =
            "the Java container has recorded nothing here: check that its archiveContext has the stream " +
            std::to_string(options_.archive_stream_id) + ", or set container.archive-stream";
    }
    is_expected_ = false;
    recording_ = {};
    position_counter_ = {};
    return std::exchange(failure_, {});
}

Status SnapshotArchive::start_replay(const Request<archive::ReplayRequest>& request, Replay& replay) {
    if (recording_id_ != 0 || frames_.length() == 0) {
        return fail(ErrorCode::kNotSupported, kOnlySnapshots);
    }
    if (!request.data<"replayChannel">().starts_with(kIpc)) {
        return fail(ErrorCode::kInvalidChannel, "the container's replayChannel must be aeron:ipc");
    }
    const std::uint64_t window = std::bit_ceil(static_cast<std::uint64_t>(
        std::max<std::int64_t>({frames_.length(), frames_.mtu() * 4, SnapshotFrames::kBlockMax})));
    replay = {.stream = {}, .holder = {}, .correlation_id = request.get<"correlationId">()};
    return replay.stream.ask(client_,
        "aeron:ipc?sparse=true|linger=0|mtu=" + std::to_string(frames_.mtu()) +
            "|pub-wnd=" + std::to_string(window) + "|term-length=" + std::to_string(window * 2),
        request.get<"replayStreamId">());
}

/// Many services stop loading at their first empty poll. So the stream has all frames before the answer.
Result<int> SnapshotArchive::poll_replay(Session& session) {
    Replay& replay = session.replay;
    FULMAR_TRY_VOID(replay.stream.look());
    if (replay.stream == nullptr) {
        return 0;
    }
    ExclusivePublication& stream = *replay.stream;
    FULMAR_TRY_VOID(replay.holder.await(client_, channel_of(stream), stream.stream_id()));
    const bool is_whole = replay.blocks_sent >= frames_.blocks().size();
    if ((is_whole || FULMAR_PLANTED(kReplayToldEarly)) && !std::exchange(replay.is_answered, true)) {
        session.answers.push_back({replay.correlation_id, stream.session_id()});
    } else if (!is_whole && frames_.publish(replay.blocks_sent, stream)) {
        ++replay.blocks_sent;
    } else if (is_whole && readers_of(stream, client_.counters()).size() > 1) {
        replay = {};
    } else {
        return 0;
    }
    return 1;
}

int SnapshotArchive::send_answers(std::int64_t id, Session& session) {
    int work = 0;
    for (; !session.answers.empty(); session.answers.pop_front(), ++work) {
        using enum archive::ControlResponseCode;
        const Answer& answer = session.answers.front();
        std::array<std::byte, 2 * kArchiveErrorMax> buffer{};
        sbe::Encoder<archive::ControlResponse> response(buffer);
        response.set<"controlSessionId">(id)
            .set<"correlationId">(answer.correlation_id)
            .set<"relevantId">(answer.value)
            .set<"code">(answer.error.empty() ? kOk : kError)
            .set<"version">(archive::kControlProtocolVersion)
            .data<"errorMessage">(std::string_view(answer.error).substr(0, kArchiveErrorMax));
        const Bytes bytes = *response.finish();
        if (!client::offer_again([&] { return session.responses->offer(bytes); }).is_ok()) {
            break;
        }
    }
    return work;
}

int SnapshotArchive::poll(Instant now) {
    int work = record();
    for (auto& [id, session] : sessions_) {
        if (const Result<int> replayed = poll_replay(session)) {
            work += *replayed;
        } else {
            session.answers.push_back({session.replay.correlation_id, 0, replayed.error().message});
            session.replay = {};
        }
        if (session.responses.look() && session.responses != nullptr && session.responses->is_connected()) {
            session.ends_at = now + kArchiveSessionTimeout;
            work += send_answers(id, session);
        }
    }
    std::erase_if(sessions_, [now](const auto& each) { return now > each.second.ends_at; });
    return work;
}

}  // namespace fulmar::bridge
