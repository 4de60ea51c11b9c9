#include "archive_client/handshake.h"

#include "archive_client/channels.h"
#include "archive_client/texts.h"
#include "base/semantic_version.h"
#include "client/hosts.h"
#include "client/wildcard_port.h"
#include "connecting/connector.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::archive_client {

namespace {

constexpr std::int32_t kVersionWithArchiveId = 1 << 16 | 11 << 8;

using ConnectResponse = sbe::Messages<archive::ControlResponse, archive::Challenge>;

}  // namespace

/// Answers to the request that waits; the archive repeats them, and other sessions may share the stream.
struct Handshake::Receiver {
    Handshake* handshake;

    void operator()(const sbe::Decoder<archive::ControlResponse>& response) const {
        if (response.get<"correlationId">() != handshake->correlation_id_) {
            return;
        }
        Answer answer;
        answer.control_session_id = response.get<"controlSessionId">();
        answer.relevant_id = response.get<"relevantId">();
        answer.version = response.get<"version">().value_or(0);
        if (response.get<"code">() != archive::ControlResponseCode::kOk) {
            const bool has_code = response.get<"code">() == archive::ControlResponseCode::kError;
            answer.error = error_of("connect", response,
                has_code ? error_code_of(answer.relevant_id) : ArchiveErrorCode::kBadResponse);
        }
        handshake->answer_ = std::move(answer);
    }
    void operator()(const sbe::Decoder<archive::Challenge>& challenge) const {
        if (challenge.get<"correlationId">() != handshake->correlation_id_) {
            return;
        }
        Answer answer;
        answer.is_challenge = true;
        answer.control_session_id = challenge.get<"controlSessionId">();
        answer.version = challenge.get<"version">().value_or(0);
        const auto bytes = challenge.data<"encodedChallenge">();
        answer.challenge.assign(bytes.begin(), bytes.end());
        handshake->answer_ = std::move(answer);
    }
};

ArchiveResult<std::unique_ptr<Handshake>> Handshake::create(Client& client, ArchiveClientOptions options) {
    FULMAR_TRY(
        request, connecting::session_channel("control_request_channel", options.control_request_channel));
    if (options.control_response_channel.empty()) {
        options.control_response_channel =
            request.media() == config::Media::kIpc ? "aeron:ipc" : "aeron:udp?endpoint=localhost:0";
    }
    FULMAR_TRY(
        response, connecting::session_channel("control_response_channel", options.control_response_channel));
    // A fixed port may be shared with channels that admit other peers.
    if (const auto peer = request.find("peer");
        peer && client::has_wildcard_port(response) && !response.find("peer") && !response.find("ats")) {
        response.set("peer", *peer);
    }
    apply_control_defaults(request, options);
    apply_control_defaults(response, options);
    return std::make_unique<Handshake>(client, std::move(options), std::move(request), std::move(response));
}

Handshake::Handshake(Client& client, ArchiveClientOptions options, config::ChannelUri request_channel,
    config::ChannelUri response_channel)
    : client_(client),
      options_(std::move(options)),
      request_channel_(std::move(request_channel)),
      responses_(std::move(response_channel), options_.control_response_stream_id,
          [this](std::span<const std::byte> message) { on_message(message); }) {}

Handshake::~Handshake() {
    if (session_id_request_ != -1) {
        client_.cancel(session_id_request_);
    }
    close_session();
}

void Handshake::receive_at(const std::string& endpoint) {
    responses_.channel().set("endpoint", endpoint);
    options_.control_response_channel = "aeron:udp?endpoint=" + endpoint;
}

std::string_view Handshake::step() const {
    switch (step_) {
        case Step::kSessionId: return "a session id from the media driver";
        case Step::kSubscription: return "the subscription to the response channel";
        case Step::kPublication: return "the publication to the request channel";
        case Step::kPublicationConnected: return "an archive at the request channel";
        case Step::kResponsePort: return "the port of the response channel";
        case Step::kSubscriptionConnected: return "the archive's response stream";
        case Step::kConnectResponse: return "the response to the connect request";
        case Step::kChallengeResponse: return "the response to the answered challenge";
        case Step::kArchiveIdResponse: return "the archive's id";
        case Step::kDone: return "nothing";
    }
    return "nothing";
}

ArchiveResult<bool> Handshake::advance(Instant now) {
    switch (step_) {
        case Step::kSessionId: return await_session_id();
        case Step::kSubscription: return await_subscription();
        case Step::kPublication: return await_publication();
        case Step::kPublicationConnected:
            if (!writer_->publication().is_connected()) {
                return false;
            }
            step_ = Step::kResponsePort;
            return true;
        case Step::kResponsePort: return send_connect();
        case Step::kSubscriptionConnected: return await_response_stream(now);
        case Step::kConnectResponse:
        case Step::kChallengeResponse:
        case Step::kArchiveIdResponse: return await_response();
        case Step::kDone: return false;
    }
    return false;
}

// One session id on both channels keeps the streams of several clients apart that share a channel and stream.
// It takes the place of one in the channels: they may be those that another session was opened with, as
// clients hand them to an archive that is to replicate.
ArchiveResult<bool> Handshake::await_session_id() {
    if (is_response_mode(responses_.channel())) {
        step_ = Step::kSubscription;
        return true;
    }
    if (session_id_request_ == -1) {
        FULMAR_TRY(id, client_.async_next_available_session_id(options_.control_request_stream_id));
        session_id_request_ = id;
    }
    const auto found = client_.find_session_id(session_id_request_);
    if (!found || *found) {
        session_id_request_ = -1;
    }
    if (!found && found.error().code == ErrorCode::kResourceTemporarilyUnavailable) {
        return false;  // The next poll asks again.
    }
    FULMAR_TRY(session_id, found);
    if (!session_id) {
        return false;
    }
    for (config::ChannelUri* channel : {&request_channel_, &responses_.channel()}) {
        set_number(*channel, "session-id", *session_id);
    }
    step_ = Step::kSubscription;
    return true;
}

ArchiveResult<bool> Handshake::await_subscription() {
    if (caller_ == nullptr) {
        config::ChannelUri& channel = responses_.channel();
        if (connecting::call_tag_of(channel) != 0 && client::is_loopback(client::unicast_endpoint(channel))) {
            channel.erase("gtag");
        }
        caller_ = std::make_unique<connecting::Caller>(client_, channel);
        channel = caller_->channel_to_subscribe();
    }
    FULMAR_TRY(is_there, responses_.await_subscription(client_));
    if (!is_there) {
        return false;
    }
    if (is_response_mode(responses_.channel())) {
        set_number(request_channel_, "response-correlation-id", responses_.subscription().registration_id());
    }
    step_ = Step::kPublication;
    return true;
}

ArchiveResult<bool> Handshake::await_publication() {
    FULMAR_TRY(
        is_there, requests_.await(client_, request_channel_.text(), options_.control_request_stream_id));
    if (!is_there) {
        return false;
    }
    writer_.emplace(requests_.take());
    step_ = Step::kPublicationConnected;
    return true;
}

ArchiveResult<bool> Handshake::send_connect() {
    FULMAR_TRY(is_known, caller_->await_address(responses_.subscription()));
    if (!is_known) {
        return false;
    }
    correlation_id_ = client_.next_correlation_id();
    const connecting::Introduction own(options_.client_name, options_.credentials);
    FULMAR_TRY_VOID(writer_->write<archive::AuthConnectRequest>([&](auto& request) {
        request.template set<"correlationId">(correlation_id_);
        request.template set<"responseStreamId">(options_.control_response_stream_id);
        request.template set<"version">(archive::kControlProtocolVersion);
        request.template data<"responseChannel">(caller_->address());
        request.template data<"encodedCredentials">(std::span<const std::byte>(own.credentials));
        request.template data<"clientInfo">(own.info);
    }));
    step_ = Step::kSubscriptionConnected;
    return true;
}

ArchiveResult<bool> Handshake::await_response_stream(Instant now) {
    FULMAR_TRY_VOID(writer_->flush());
    Subscription& subscription = responses_.subscription();
    if (!subscription.is_connected()) {
        if (caller_->poll(subscription, now, /*is_waiting=*/true)) {
            caller_->call(subscription, std::string(client::unicast_endpoint(request_channel_)), now);
        }
        return false;
    }
    // The options keep a tag only if the archive has to be called. Replays go by that.
    FULMAR_TRY(shown, config::ChannelUri::parse(options_.control_response_channel));
    if (caller_->settle(subscription)) {
        set_number(shown, "gtag", caller_->tag());
        options_.control_response_channel = shown.text();
    } else if (connecting::call_tag_of(shown) != 0) {
        shown.erase("gtag");
        options_.control_response_channel = shown.text();
    }
    step_ = Step::kConnectResponse;
    return true;
}

ArchiveResult<bool> Handshake::await_response() {
    FULMAR_TRY_VOID(writer_->flush());
    const int received = responses_.poll();
    if (!answer_) {
        if (received == 0 && !responses_.subscription().is_connected()) {
            return fail(ArchiveErrorCode::kNotConnected,
                "connect: the archive ended its response stream while this client waited for " +
                    std::string(step()));
        }
        return received > 0;
    }
    const Answer answer = *std::exchange(answer_, std::nullopt);
    control_session_id_ = answer.control_session_id;
    if (answer.error) {
        return Unexpected{*answer.error};
    }
    if (answer.is_challenge) {
        FULMAR_TRY_VOID(answer_challenge(answer));
        return true;
    }
    return on_accepted(answer);
}

void Handshake::on_message(std::span<const std::byte> message) {
    // What is no answer to us is not ours to judge: the stream may carry other sessions.
    (void)sbe::dispatch<ConnectResponse>(message, Receiver{this});
}

ArchiveResult<bool> Handshake::on_accepted(const Answer& answer) {
    if (step_ == Step::kArchiveIdResponse) {
        archive_id_ = answer.relevant_id;
        step_ = Step::kDone;
        return true;
    }
    protocol_version_ = answer.version;
    if (answer.version >> 16 != archive::kControlProtocolVersion >> 16) {
        return fail(ArchiveErrorCode::kBadResponse,
            "connect: the archive speaks version " + base::semantic_version_text(answer.version) +
                " of the control protocol, this client " +
                base::semantic_version_text(archive::kControlProtocolVersion));
    }
    if (answer.version < kVersionWithArchiveId) {
        step_ = Step::kDone;
        return true;
    }
    FULMAR_TRY_VOID(ask_archive_id());
    return true;
}

ArchiveStatus Handshake::answer_challenge(const Answer& answer) {
    if (!options_.credentials.on_challenge) {
        return fail(ArchiveErrorCode::kAuthenticationRejected,
            "connect: the archive asks for more credentials, and there is no credentials.on_challenge",
            correlation_id_);
    }
    const std::vector<std::byte> credentials = options_.credentials.on_challenge(answer.challenge);
    correlation_id_ = client_.next_correlation_id();
    step_ = Step::kChallengeResponse;
    return writer_->write<archive::ChallengeResponse>([&](auto& response) {
        response.template set<"controlSessionId">(control_session_id_);
        response.template set<"correlationId">(correlation_id_);
        response.template data<"encodedCredentials">(std::span<const std::byte>(credentials));
    });
}

ArchiveStatus Handshake::ask_archive_id() {
    correlation_id_ = client_.next_correlation_id();
    step_ = Step::kArchiveIdResponse;
    return writer_->write<archive::ArchiveIdRequest>([&](auto& request) {
        request.template set<"controlSessionId">(control_session_id_);
        request.template set<"correlationId">(correlation_id_);
    });
}

ArchiveError Handshake::timeout_error(std::string text) const {
    if (step_ == Step::kPublicationConnected) {
        text += ": nobody takes requests on " + options_.control_request_channel + " stream " +
                std::to_string(options_.control_request_stream_id) + "; is an archive running there?";
    } else if (step_ == Step::kSubscriptionConnected) {
        text += ": nothing came to " + caller_->address() +
                (client::may_be_unreachable(caller_->own(), request_channel_)
                        ? ", a loopback address, which an archive on another machine cannot reach; "
                          "set the response channel (control_response_channel) "
                          "to an address of this machine"
                        : "; can the archive reach that address?");
    }
    return {ArchiveErrorCode::kTimeout, std::move(text), correlation_id_};
}

std::unique_ptr<Session> Handshake::finish() {
    // The options keep the archive's name. Replays are taken only from it.
    const auto images = responses_.subscription().images();
    auto requests = config::ChannelUri::parse(options_.control_request_channel);
    if (images.size() == 1 && images.front()->peer() != nullptr && requests &&
        requests->media() == config::Media::kUdp && requests->find("ats") != "false") {
        requests->set("peer", images.front()->peer()->name);
        options_.control_request_channel = requests->text();
    }
    SessionInit init{&client_, std::move(options_), std::move(*writer_), responses_.take(),
        std::exchange(control_session_id_, -1), archive_id_, protocol_version_};
    writer_.reset();
    return std::make_unique<Session>(std::move(init));
}

void Handshake::close_session() {
    if (control_session_id_ == -1 || !writer_) {
        return;
    }
    (void)writer_->write<archive::CloseSessionRequest>(
        [&](auto& request) { request.template set<"controlSessionId">(control_session_id_); });
}

}  // namespace fulmar::archive_client
