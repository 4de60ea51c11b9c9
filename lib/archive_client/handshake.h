/// The steps by which connecting::Connector opens a control session: it makes two streams, sends a request
/// that names the response stream, answers a challenge if one comes, and asks for the archive's id.
/// threads: the client's.
/// source: Aeron archive control protocol, client side of connecting.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/session_messages.h"
#include "archive_client/session.h"
#include "config/channel_uri.h"
#include "connecting/caller.h"
#include "connecting/reply_stream.h"

namespace fulmar::archive_client {

class Handshake {
  public:
    using Options = ArchiveClientOptions;
    using Opened = Session;
    using Failure = ArchiveError;

    /// errors: a channel or an option is invalid.
    static ArchiveResult<std::unique_ptr<Handshake>> create(Client& client, ArchiveClientOptions options);
    Handshake(Client& client, ArchiveClientOptions options, config::ChannelUri request_channel,
        config::ChannelUri response_channel);
    ~Handshake();
    Handshake(const Handshake&) = delete;
    Handshake& operator=(const Handshake&) = delete;

    void receive_at(const std::string& endpoint);
    ArchiveResult<bool> advance(Instant now);
    [[nodiscard]] bool is_done() const { return step_ == Step::kDone; }
    [[nodiscard]] std::unique_ptr<Session> finish();
    [[nodiscard]] std::string_view step() const;
    [[nodiscard]] ArchiveError timeout_error(std::string text) const;

  private:
    enum class Step : std::uint8_t {
        kSessionId,
        kSubscription,
        kPublication,
        kPublicationConnected,
        kResponsePort,
        kSubscriptionConnected,
        kConnectResponse,
        kChallengeResponse,
        kArchiveIdResponse,
        kDone,
    };
    /// The archive's answer to the open request.
    struct Answer {
        bool is_challenge = false;
        std::int64_t control_session_id = -1;
        std::int64_t relevant_id = -1;
        std::int32_t version = 0;
        std::vector<std::byte> challenge;
        std::optional<ArchiveError> error;
    };
    struct Receiver;

    ArchiveResult<bool> await_session_id();
    ArchiveResult<bool> await_subscription();
    ArchiveResult<bool> await_publication();
    ArchiveResult<bool> send_connect();
    ArchiveResult<bool> await_response_stream(Instant now);
    ArchiveResult<bool> await_response();
    void on_message(std::span<const std::byte> message);
    ArchiveResult<bool> on_accepted(const Answer& answer);
    ArchiveStatus answer_challenge(const Answer& answer);
    ArchiveStatus ask_archive_id();
    /// Best effort: an archive that has accepted us shall not wait for our time-out.
    void close_session();

    Client& client_;
    ArchiveClientOptions options_;
    config::ChannelUri request_channel_;
    Step step_ = Step::kSessionId;
    std::int64_t session_id_request_ = -1;
    connecting::ReplyStream responses_;
    std::unique_ptr<connecting::Caller> caller_;        ///< of responses_, from Step::kSubscription on
    client::Requested<ExclusivePublication> requests_;  ///< until writer_ has it
    std::optional<RequestWriter> writer_;
    std::int64_t correlation_id_ = -1;
    std::int64_t control_session_id_ = -1;
    std::int64_t archive_id_ = -1;
    std::int32_t protocol_version_ = 0;
    std::optional<Answer> answer_;
};

}  // namespace fulmar::archive_client
