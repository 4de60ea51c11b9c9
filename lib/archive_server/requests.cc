#include "archive_server/requests.h"

#include <algorithm>
#include <array>
#include <type_traits>

#include "archive/catalog_file.h"
#include "archive_server/channels.h"
#include "archive_server/listings.h"
#include "config/channel_uri.h"
#include "config/raw_keys.h"
#include "config/text.h"
#include "fulmar/sbe/dispatch.h"
#include "port/peer_rule.h"

namespace fulmar::archive {
namespace {

template <class Request>
Asker asker_of(const Request& request) {
    return {request.template get<"controlSessionId">(), request.template get<"correlationId">()};
}

/// Copies a channel for a request that may wait. A channel that is too long stays so, at a bounded cost.
std::string kept_channel(std::string_view channel) {
    return std::string(channel.substr(0, config::kChannelLengthMax + 1));
}

/// Whether such a request takes messages out of a recording.
bool deletes(std::uint16_t template_id) {
    constexpr std::array<std::uint16_t, 6> kKinds{TruncateRecordingRequest::kId, PurgeRecordingRequest::kId,
        PurgeSegmentsRequest::kId, DetachSegmentsRequest::kId, DeleteDetachedSegmentsRequest::kId,
        MigrateSegmentsRequest::kId};
    return std::ranges::contains(kKinds, template_id);
}

template <class M>
inline constexpr bool kIsReplay = std::is_same_v<M, ReplayRequest> || std::is_same_v<M, BoundedReplayRequest>;

}  // namespace

void Requests::on_message(const Image& image, std::span<const std::byte> message) {
    if (sbe::read_header<TopicSchema>(message)) {
        return on_own_message(image, message);
    }
    report_fault(
        image, sbe::dispatch<ControlRequests>(message, [&](const auto& request) { accept(image, request); }));
}

void Requests::report_fault(const Image& image, const sbe::Error& error) {
    // A kind of message that we do not know may be one of a later protocol.
    if (error && error.fault != sbe::Fault::kWrongTemplate) {
        context_.report(ErrorCode::kGeneric, "dropped a message of " + image.source_identity() +
                                                 " on a control stream: " + std::string(error.member) + ": " +
                                                 std::string(sbe::to_string(error.fault)));
    }
}

template <class M>
void Requests::accept(const Image& image, const sbe::Decoder<M>& request) {
    if constexpr (std::is_same_v<M, AuthConnectRequest>) {
        if (const Status status = context_.sessions.connect(image, request, context_.now); !status) {
            context_.report(status.error().code, status.error().message);
        }
    } else if constexpr (kIsReplay<M>) {
        accept_replay(image, request);
    } else if constexpr (std::is_same_v<M, ChallengeResponse>) {
        ControlSession* session = context_.sessions.find(request.template get<"controlSessionId">());
        if (session != nullptr && session->image_correlation_id() == image.correlation_id()) {
            session->on_challenge_response(request.template get<"correlationId">(),
                request.template data<"encodedCredentials">(), context_.now);
        }
    } else {
        ControlSession* session = session_of(image, request.template get<"controlSessionId">(), M::kId);
        if (session == nullptr) {
            return;
        }
        if constexpr (!std::is_same_v<M, CloseSessionRequest> && !std::is_same_v<M, KeepAliveRequest>) {
            if (!is_authorised(*session, M::kId, asker_of(request))) {
                return;
            }
        }
        handle(*session, request);
    }
}

template <class M>
void Requests::accept_replay(const Image& image, const sbe::Decoder<M>& request) {
    const Asker asker = asker_of(request);
    const std::int64_t recording_id = request.template get<"recordingId">();
    const std::int64_t token = request.template get<"replayToken">().value_or(kNullValue);
    ControlSession* session = context_.sessions.find(asker.control_session_id);
    std::int64_t token_session = kNullValue;
    const bool by_token = token != kNullValue && session != nullptr && session->rights().is_peer_of(image) &&
                          replays_.take_token(token, recording_id, &token_session) &&
                          token_session == asker.control_session_id;
    // With a token the request comes by a stream of its own, which the replay answers.
    if (!by_token) {
        session = session_of(image, asker.control_session_id, M::kId);
    }
    if (session == nullptr || !is_authorised(*session, M::kId, asker)) {
        return;
    }
    Replays::Request replay{.recording_id = recording_id,
        .position = request.template get<"position">(),
        .length = request.template get<"length">(),
        .file_io_max_length = request.template get<"fileIoMaxLength">().value_or(-1),
        .stream_id = request.template get<"replayStreamId">(),
        .channel = request.template data<"replayChannel">(),
        .image_correlation_id = image.correlation_id(),
        .rights = session->rights()};
    if constexpr (std::is_same_v<M, BoundedReplayRequest>) {
        replay.limit_counter_id = request.template get<"limitCounterId">();
    }
    waiting_.run({RecordingUse::kReplay, recording_id},
        [this, asker, replay, channel = kept_channel(replay.channel)]() mutable {
            replay.channel = channel;
            replays_.start(asker, replay);
        });
}

// Every reader can replay what is recorded, so only a stream's sender may decide to have it recorded.
bool Requests::confine(const Rights& rights, Asker asker, Recordings::StartRequest& request) {
    request.is_local = rights.is_local;
    if (rights.peer.acts_as(LinkRole::kMember)) {
        return true;
    }
    const auto channel = recording_channel(request.channel, request.stream_id, request.source);
    if (channel && channel->is_local) {
        context_.deny(asker,
            rights.refusal(
                "only a member may record IPC, a spy or a LOCAL source, so name a UDP channel as REMOTE"));
        return false;
    }
    const auto uri = config::ChannelUri::parse(request.channel);
    if (const auto peer = uri ? uri->find("peer") : std::nullopt;
        peer && !port::PeerRule{config::to_lower(*peer)}.admits(rights.peer)) {
        context_.deny(asker,
            rights.refusal("only a member may record the streams of others, which this `peer=` names"));
        return false;
    }
    const Catalog& catalog = context_.catalog.catalog();
    if (request.extends >= 0 &&
        !may_be_from(catalog.at(catalog.find(request.extends)).source_identity, rights.peer.name)) {
        context_.deny(asker, rights.refusal("only its sender or a member may extend a recording"));
        return false;
    }
    request.sender = rights.peer.name;
    return true;
}

void Requests::record(const ControlSession& session, Asker asker, Recordings::StartRequest request) {
    if (confine(session.rights(), asker, request)) {
        recordings_.start(asker, request);
    }
}

void Requests::extend(const ControlSession& session, Asker asker, Recordings::StartRequest request) {
    // A negative id would begin a new recording.
    if (!exists(asker, request.extends) || !confine(session.rights(), asker, request)) {
        return;
    }
    waiting_.run({RecordingUse::kExtend, request.extends},
        [this, asker, extension = request, channel = kept_channel(request.channel)]() mutable {
            extension.channel = channel;
            recordings_.start(asker, extension);
        });
}

template <class M, class Operation, class... More>
void Requests::change(const sbe::Decoder<M>& request, Operation operation, More... more) {
    const std::int64_t recording_id = request.template get<"recordingId">();
    waiting_.run({RecordingUse::kChange, recording_id},
        [this, operation, asker = asker_of(request), recording_id, more...] {
            (segments_.*operation)(asker, recording_id, more...);
        });
}

ControlSession* Requests::session_of(const Image& image, std::int64_t id, std::uint16_t template_id) {
    ControlSession* session = context_.sessions.find(id);
    if (session == nullptr && template_id == CloseSessionRequest::kId) {
        return nullptr;  // The end of its client's streams was noticed first.
    }
    if (session == nullptr || session->image_correlation_id() != image.correlation_id()) {
        // Without the session's id: a client that tries them all is one error.
        context_.report(ErrorCode::kGeneric,
            "dropped request " + std::to_string(template_id) + " of " + source_identity_of(image) +
                ": its control session " + (session == nullptr ? "does not exist" : "is another client's"));
        return nullptr;
    }
    return session->on_request() ? session : nullptr;
}

bool Requests::is_authorised(ControlSession& session, std::uint16_t template_id, Asker asker) {
    if (std::string why = session.rights().why_not(template_id); !why.empty()) {
        context_.deny(asker, std::move(why));
        return false;
    }
    if (const Rights& rights = session.rights();
        deletes(template_id) && !rights.is_local && !rights.is_sealed() &&
        context_.options.authenticator == nullptr && !context_.options.allows_anonymous) {
        context_.deny(asker,
            "unauthorised action: a client without a login may not delete over UDP; ask from the archive's own driver, or "
            R"(give the archive a credentials-file, or allow-anonymous = true; see "Deleting needs a login" in CHANGELOG.md)");
        return false;
    }
    Authoriser* authoriser = context_.options.authoriser;
    if (authoriser == nullptr || authoriser->may(template_id, session.principal())) {
        return true;
    }
    context_.sessions.error(asker, ArchiveErrorCode::kUnauthorisedAction,
        "unauthorised action: templateId=" + std::to_string(template_id));
    context_.report(ErrorCode::kGeneric, "refused request " + std::to_string(template_id) + " of " +
                                             session.description() + ": not authorised");
    return false;
}

bool Requests::exists(Asker asker, std::int64_t recording_id) {
    const Catalog& catalog = context_.catalog.catalog();
    if (catalog.find(recording_id) != catalog.size()) {
        return true;
    }
    context_.sessions.unknown_recording(asker, recording_id);
    return false;
}

bool Requests::may_list(ControlSession& session, Asker asker) {
    if (!session.is_listing()) {
        return true;
    }
    context_.sessions.error(asker, ArchiveErrorCode::kActiveListing, "active listing already in progress");
    return false;
}

void Requests::handle(ControlSession& session, const sbe::Decoder<CloseSessionRequest>&) {
    session.end("closed by its client", false);
}

void Requests::handle(ControlSession&, const sbe::Decoder<ArchiveIdRequest>& request) {
    context_.sessions.ok(asker_of(request), context_.archive_id);
}

void Requests::handle(ControlSession& session, const sbe::Decoder<StartRecordingRequest>& request) {
    record(session, asker_of(request),
        {.channel = request.data<"channel">(),
            .stream_id = request.get<"streamId">(),
            .source = request.get<"sourceLocation">()});
}

void Requests::handle(ControlSession& session, const sbe::Decoder<StartRecordingRequest2>& request) {
    record(session, asker_of(request),
        {.channel = request.data<"channel">(),
            .stream_id = request.get<"streamId">(),
            .source = request.get<"sourceLocation">(),
            .auto_stop = request.get<"autoStop">() == Boolean::kTrue});
}

void Requests::handle(ControlSession& session, const sbe::Decoder<ExtendRecordingRequest>& request) {
    extend(session, asker_of(request),
        {.channel = request.data<"channel">(),
            .stream_id = request.get<"streamId">(),
            .source = request.get<"sourceLocation">(),
            .extends = request.get<"recordingId">()});
}

void Requests::handle(ControlSession& session, const sbe::Decoder<ExtendRecordingRequest2>& request) {
    extend(session, asker_of(request),
        {.channel = request.data<"channel">(),
            .stream_id = request.get<"streamId">(),
            .source = request.get<"sourceLocation">(),
            .auto_stop = request.get<"autoStop">() == Boolean::kTrue,
            .extends = request.get<"recordingId">()});
}

void Requests::handle(ControlSession& session, const sbe::Decoder<StopRecordingRequest>& request) {
    if (session.rights().peer.acts_as(LinkRole::kOperator) &&
        topics_.detached().forget(request.data<"channel">(), request.get<"streamId">())) {
        return context_.sessions.ok(asker_of(request));
    }
    recordings_.stop(
        asker_of(request), session.rights(), request.data<"channel">(), request.get<"streamId">());
}

void Requests::handle(
    ControlSession& session, const sbe::Decoder<StopRecordingSubscriptionRequest>& request) {
    recordings_.stop_subscription(asker_of(request), session.rights(), request.get<"subscriptionId">());
}

void Requests::handle(ControlSession& session, const sbe::Decoder<StopRecordingByIdentityRequest>& request) {
    recordings_.stop_recording(asker_of(request), session.rights(), request.get<"recordingId">());
}

void Requests::handle(ControlSession& session, const sbe::Decoder<StopReplayRequest>& request) {
    replays_.stop(asker_of(request), session.rights(), request.get<"replaySessionId">());
}

void Requests::handle(ControlSession& session, const sbe::Decoder<StopAllReplaysRequest>& request) {
    replays_.stop_all(asker_of(request), session.rights(), request.get<"recordingId">());
}

void Requests::handle(ControlSession&, const sbe::Decoder<ReplayTokenRequest>& request) {
    replays_.give_token(asker_of(request), request.get<"recordingId">());
}

void Requests::handle(ControlSession& session, const sbe::Decoder<ListRecordingsRequest>& request) {
    const Asker asker = asker_of(request);
    if (may_list(session, asker)) {
        RecordingFilter filter;
        filter.from_recording_id = request.get<"fromRecordingId">();
        filter.count = request.get<"recordCount">();
        session.begin_listing(list_recordings(context_, asker.correlation_id, std::move(filter)));
    }
}

void Requests::handle(ControlSession& session, const sbe::Decoder<ListRecordingsForUriRequest>& request) {
    const Asker asker = asker_of(request);
    if (may_list(session, asker)) {
        RecordingFilter filter;
        filter.from_recording_id = request.get<"fromRecordingId">();
        filter.count = request.get<"recordCount">();
        filter.has_channel = true;
        filter.stream_id = request.get<"streamId">();
        filter.channel_part = request.data<"channel">();
        session.begin_listing(list_recordings(context_, asker.correlation_id, std::move(filter)));
    }
}

void Requests::handle(ControlSession& session, const sbe::Decoder<ListRecordingRequest>& request) {
    const Asker asker = asker_of(request);
    if (!may_list(session, asker)) {
        return;
    }
    const Catalog& catalog = context_.catalog.catalog();
    const std::int64_t recording_id = request.get<"recordingId">();
    if (catalog.find(recording_id) == catalog.size()) {
        session.responder().response(
            asker.correlation_id, ControlResponseCode::kRecordingUnknown, recording_id, "", context_.now);
        return;
    }
    session.begin_listing(list_recording(context_, asker.correlation_id, recording_id));
}

void Requests::handle(
    ControlSession& session, const sbe::Decoder<ListRecordingSubscriptionsRequest>& request) {
    const Asker asker = asker_of(request);
    if (may_list(session, asker)) {
        SubscriptionFilter filter;
        filter.skip = request.get<"pseudoIndex">();
        filter.count = request.get<"subscriptionCount">();
        filter.has_stream = request.get<"applyStreamId">() == Boolean::kTrue;
        filter.stream_id = request.get<"streamId">();
        filter.channel_part = request.data<"channel">();
        session.begin_listing(list_subscriptions(recordings_, asker.correlation_id, std::move(filter)));
    }
}

void Requests::handle(ControlSession&, const sbe::Decoder<FindLastMatchingRecordingRequest>& request) {
    const Asker asker = asker_of(request);
    const std::int64_t from = request.get<"minRecordingId">();
    if (from < 0) {
        context_.sessions.error(
            asker, ArchiveErrorCode::kUnknownRecording, "minRecordingId=" + std::to_string(from) + " < 0");
        return;
    }
    context_.sessions.ok(asker, find_last_recording(context_.catalog, from, request.get<"sessionId">(),
                                    request.get<"streamId">(), request.data<"channel">()));
}

void Requests::handle(ControlSession&, const sbe::Decoder<RecordingPositionRequest>& request) {
    const Asker asker = asker_of(request);
    if (exists(asker, request.get<"recordingId">())) {
        const auto progress = recordings_.progress(request.get<"recordingId">());
        context_.sessions.ok(
            asker, progress != nullptr ? progress->position.load(std::memory_order_acquire) : kNullValue);
    }
}

void Requests::handle(ControlSession&, const sbe::Decoder<StopPositionRequest>& request) {
    const Asker asker = asker_of(request);
    if (exists(asker, request.get<"recordingId">())) {
        const Catalog& catalog = context_.catalog.catalog();
        // Between its last block and its catalog entry a recording is not stopped yet.
        const bool is_active = recordings_.is_active(request.get<"recordingId">());
        context_.sessions.ok(asker,
            is_active ? kNullValue
                      : context_.recording_at(catalog.find(request.get<"recordingId">())).stop_position);
    }
}

void Requests::handle(ControlSession&, const sbe::Decoder<StartPositionRequest>& request) {
    const Asker asker = asker_of(request);
    if (exists(asker, request.get<"recordingId">())) {
        const Catalog& catalog = context_.catalog.catalog();
        context_.sessions.ok(asker, catalog.at(catalog.find(request.get<"recordingId">())).start_position);
    }
}

void Requests::handle(ControlSession&, const sbe::Decoder<MaxRecordedPositionRequest>& request) {
    const Asker asker = asker_of(request);
    if (exists(asker, request.get<"recordingId">())) {
        const Catalog& catalog = context_.catalog.catalog();
        const auto progress = recordings_.progress(request.get<"recordingId">());
        context_.sessions.ok(
            asker, progress != nullptr
                       ? progress->position.load(std::memory_order_acquire)
                       : context_.recording_at(catalog.find(request.get<"recordingId">())).stop_position);
    }
}

void Requests::handle(ControlSession&, const sbe::Decoder<TruncateRecordingRequest>& request) {
    change(request, &SegmentOps::truncate, request.get<"position">());
}

void Requests::handle(ControlSession&, const sbe::Decoder<PurgeRecordingRequest>& request) {
    change(request, &SegmentOps::purge_recording);
}

void Requests::handle(ControlSession&, const sbe::Decoder<DetachSegmentsRequest>& request) {
    for (const auto& [name, topic] : topics_.all()) {
        if (topic.has_recording(request.get<"recordingId">())) {
            return context_.sessions.error(asker_of(request), ArchiveErrorCode::kGeneric,
                "the recording is of the topic " + name +
                    ", whose retention deletes detached segments: copy the files, and purge them");
        }
    }
    change(request, &SegmentOps::detach, request.get<"newStartPosition">());
}

void Requests::handle(ControlSession&, const sbe::Decoder<DeleteDetachedSegmentsRequest>& request) {
    change(request, &SegmentOps::delete_detached);
}

void Requests::handle(ControlSession&, const sbe::Decoder<PurgeSegmentsRequest>& request) {
    change(request, &SegmentOps::purge_segments, request.get<"newStartPosition">());
}

void Requests::handle(ControlSession&, const sbe::Decoder<AttachSegmentsRequest>& request) {
    change(request, &SegmentOps::attach);
}

void Requests::handle(ControlSession&, const sbe::Decoder<MigrateSegmentsRequest>& request) {
    const WaitingRequests::Need need{
        RecordingUse::kChange, request.get<"srcRecordingId">(), request.get<"dstRecordingId">()};
    waiting_.run(need, [this, asker = asker_of(request), need] {
        segments_.migrate(asker, need.recording_id, need.other_id);
    });
}

void Requests::handle(ControlSession& session, const sbe::Decoder<UpdateChannelRequest>& request) {
    const Asker asker = asker_of(request);
    if (!may_list(session, asker)) {
        return;
    }
    Catalog& catalog = context_.catalog.catalog();
    const std::int64_t recording_id = request.get<"recordingId">();
    const std::size_t index = catalog.find(recording_id);
    if (index == catalog.size()) {
        session.responder().response(
            asker.correlation_id, ControlResponseCode::kRecordingUnknown, recording_id, "", context_.now);
        return;
    }
    Recording recording = catalog.at(index);
    auto channel = recording_channel(request.data<"channel">(), recording.stream_id, SourceLocation::kRemote);
    if (!channel) {
        context_.sessions.error(asker, ArchiveErrorCode::kGeneric, channel.error().message);
        return;
    }
    if (channel->is_raw != config::is_raw_channel(recording.stripped_channel)) {
        return context_.sessions.error(asker, ArchiveErrorCode::kGeneric,
            "a recording cannot become raw or stop being raw: keep its key `raw` as it is");
    }
    recording.original_channel = request.data<"channel">();
    recording.stripped_channel = std::move(channel->stripped);
    if (const Status status = catalog.replace(index, recording); !status) {
        context_.sessions.error(asker, ArchiveErrorCode::kStorageSpace, status.error().message);
        return;
    }
    session.begin_listing(
        answer_when_persisted(context_.catalog, context_.catalog.commit(), asker.correlation_id));
}

void Requests::handle(ControlSession&, const sbe::Decoder<StopReplicationRequest>& request) {
    replications_.stop(asker_of(request), request.get<"replicationId">());
}

}  // namespace fulmar::archive
