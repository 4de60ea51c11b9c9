/// The options, replies and errors of a ClusterClient.
/// threads: values, no sharing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fulmar/credentials.h"
#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar {

/// Why a session did not open or has ended, or why there is no answer.
enum class ClusterErrorCode : std::uint8_t {
    kClient,                  ///< of this client or its media driver; `Error::code` says more
    kTimeout,                 ///< no answer in time; a command may be applied all the same
    kNotConnected,            ///< there is no session with the cluster (any more)
    kRefused,                 ///< the cluster has refused
    kAuthenticationRejected,  ///< the credentials are wrong
    kUnknownOutcome,          ///< the session ended first: nobody can say whether the command was applied
};
/// Returns the code's name, such as `TIMEOUT`.
[[nodiscard]] std::string_view to_string(ClusterErrorCode code);

/// An Error with the cluster's own code.
struct ClusterError : Error {
    ClusterErrorCode cluster_code = ClusterErrorCode::kClient;  ///< the cause, for programs to branch on

    ClusterError() = default;
    /// Wraps an error of the client or its media driver.
    ClusterError(Error error) : Error(std::move(error)) {}
    /// Makes an error with a cluster's code.
    ClusterError(ClusterErrorCode cluster_error, std::string text)
        : Error{ErrorCode::kGeneric, std::move(text)}, cluster_code(cluster_error) {}
};

/// A value, or a ClusterError.
template <class T>
using ClusterResult = Result<T, ClusterError>;
/// Success, or a ClusterError.
using ClusterStatus = ClusterResult<Done>;

/// Builds the error side of a ClusterResult.
[[nodiscard]] inline Unexpected<ClusterError> fail(ClusterErrorCode code, std::string message) {
    return {ClusterError(code, std::move(message))};
}

/// What became of a command or a question.
enum class ClusterOutcome : std::uint8_t {
    /// The bytes are the service's reply or answer.
    kOk,
    /// The command was applied, but the cluster no longer has the reply, or cannot send it. If the reply is
    /// longer than ClusterClient::max_reply_length(), the bytes say so, as text.
    kForgotten,
    /// The session ended first: a command may have been applied or not, a question was not answered.
    kUnknown,
    /// The question has no answer, because the service failed at it or the answer is too long. The bytes say
    /// why, as text.
    kFailed,
};

/// The outcome of a command or a question. The bytes are valid only during the handler's call.
struct ClusterReply {
    std::uint64_t number = 0;                      ///< the SendResult::number() of the command or question
    ClusterOutcome outcome = ClusterOutcome::kOk;  ///< says what the bytes mean
    /// The log's position after the command, or that which the answer reflects. It is -1 if it is unknown.
    std::int64_t position = -1;
    std::span<const std::byte> bytes{};  ///< the service's reply, or a text
};

/// The result of ClusterClient::call() or ClusterClient::query().
struct ClusterAnswer {
    std::int64_t position = -1;    ///< as in ClusterReply
    std::vector<std::byte> bytes;  ///< the service's reply
};

/// What a service sent that answers no command.
struct ClusterEgress {
    std::span<const std::byte> bytes{};  ///< valid only during the handler's call
    std::int64_t timestamp = 0;          ///< cluster time, in the cluster's unit
};

/// The member that takes commands from now on.
struct ClusterLeader {
    std::int32_t member_id = -1;           ///< the leader's id
    std::int64_t leadership_term_id = -1;  ///< grows with each election
};

/// How a ClusterClient reaches its cluster, and which handlers it calls.
struct ClusterClientOptions {
    /// Where the members take requests: `0=host:port,1=host:port,2=host:port`. One live member is enough,
    /// since the cluster names the others; with all of them listed a change of leader needs no new
    /// connection.
    std::string ingress_endpoints;
    /// What the streams to all members have in common. Without ingress_endpoints it is the whole channel:
    /// `aeron:ipc` beside a member, or a group that all members hear.
    std::string ingress_channel = "aeron:udp";
    std::int32_t ingress_stream_id = 101;  ///< the stream on which members take requests
    /// Where members send replies: an address of ours that they can reach. Port 0 takes a free one. connect()
    /// and async_connect() replace this default by the address that reaches the members.
    std::string egress_channel = "aeron:udp?endpoint=localhost:0";
    std::int32_t egress_stream_id = 102;  ///< the stream on which replies arrive
    /// The term length of both streams, unless their channels set one. A message is at most an eighth of it.
    std::int32_t term_length = 1024 * 1024;
    /// The time limit for connecting, and for each waiting function.
    Duration message_timeout = seconds(5);
    /// The session ends after this long without an answer from the cluster. 0: twice what the cluster
    /// announces for a change of leader.
    Duration silence_timeout{};
    /// Shown in the cluster's counters; at most 100 characters.
    std::string client_name;
    CredentialsSupplier credentials;  ///< the login; default: none

    // Handlers run inside poll, close and the waiting functions. They may send and ask, but neither wait nor
    // poll.
    /// Replies to commands, in the order of their numbers, one to each.
    std::function<void(const ClusterReply&)> on_reply;
    /// Answers to questions, in any order, one to each.
    std::function<void(const ClusterReply&)> on_answer;
    /// Receives what a service sends without a command.
    std::function<void(const ClusterEgress&)> on_message;
    /// Called when the leader has changed.
    std::function<void(const ClusterLeader&)> on_new_leader;
    /// Receives errors about malformed messages, and the reason why the session has ended.
    std::function<void(const ClusterError&)> on_error;
};

}  // namespace fulmar
