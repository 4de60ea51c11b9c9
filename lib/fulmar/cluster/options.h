/// What users of a cluster give to its client, and what they get back: options, replies, errors.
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

/// Why there is no session, no answer, or no longer one.
enum class ClusterErrorCode : std::uint8_t {
    kClient,                  ///< of this client or its media driver; `Error::code` says more
    kTimeout,                 ///< no answer in time; a command may be applied all the same
    kNotConnected,            ///< there is no session with the cluster (any more)
    kRefused,                 ///< the cluster said no
    kAuthenticationRejected,  ///< so did its authenticator
    kUnknownOutcome,          ///< the session ended first: nobody can say whether the command was applied
};
/// `TIMEOUT` and the like.
[[nodiscard]] std::string_view to_string(ClusterErrorCode code);

struct ClusterError : Error {
    ClusterErrorCode cluster_code = ClusterErrorCode::kClient;

    ClusterError() = default;
    ClusterError(Error error) : Error(std::move(error)) {}
    ClusterError(ClusterErrorCode cluster_error, std::string text)
        : Error{ErrorCode::kGeneric, std::move(text)}, cluster_code(cluster_error) {}
};

template <class T>
using ClusterResult = Result<T, ClusterError>;
using ClusterStatus = ClusterResult<Done>;

[[nodiscard]] inline Unexpected<ClusterError> fail(ClusterErrorCode code, std::string message) {
    return {ClusterError(code, std::move(message))};
}

/// What became of a command or a question.
enum class ClusterOutcome : std::uint8_t {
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

/// To the command or question of this number. The bytes end with the call of the handler.
struct ClusterReply {
    std::uint64_t number = 0;
    ClusterOutcome outcome = ClusterOutcome::kOk;
    std::int64_t position = -1;  ///< of the log: behind the command, or what the answer knew; -1: unknown
    std::span<const std::byte> bytes{};
};

/// The same for who waited for it.
struct ClusterAnswer {
    std::int64_t position = -1;
    std::vector<std::byte> bytes;
};

/// What a service sent that answers no command.
struct ClusterEgress {
    std::span<const std::byte> bytes{};
    std::int64_t timestamp = 0;  ///< cluster time, in the cluster's unit
};

/// Whom commands go to from now on.
struct ClusterLeader {
    std::int32_t member_id = -1;
    std::int64_t leadership_term_id = -1;
};

struct ClusterClientOptions {
    /// Where the members take requests: `0=host:port,1=host:port,2=host:port`. One live member is enough,
    /// since the cluster names the others; with all of them listed a change of leader needs no new
    /// connection.
    std::string ingress_endpoints;
    /// What the streams to all members have in common. Without ingress_endpoints it is the whole channel:
    /// `aeron:ipc` beside a member, or a group that all members hear.
    std::string ingress_channel = "aeron:udp";
    std::int32_t ingress_stream_id = 101;
    /// Where members send replies: an address of ours that they can reach. Port 0 takes a free one. connect()
    /// and async_connect() replace this default by the address that reaches the members.
    std::string egress_channel = "aeron:udp?endpoint=localhost:0";
    std::int32_t egress_stream_id = 102;
    /// Of these streams, where their channels do not say. A message is at most an eighth of it.
    std::int32_t term_length = 1024 * 1024;
    /// For connecting as a whole, and for each waiting function.
    Duration message_timeout = seconds(5);
    /// The session ends after this long without an answer from the cluster. 0: twice what the cluster
    /// announces for a change of leader.
    Duration silence_timeout{};
    /// Shown in the cluster's counters; at most 100 characters.
    std::string client_name;
    CredentialsSupplier credentials;

    // Handlers run inside poll, close and the waiting functions. They may send and ask, but neither wait nor
    // poll.
    /// Replies to commands, in the order of their numbers, one to each.
    std::function<void(const ClusterReply&)> on_reply;
    /// Answers to questions, in any order, one to each.
    std::function<void(const ClusterReply&)> on_answer;
    std::function<void(const ClusterEgress&)> on_message;
    std::function<void(const ClusterLeader&)> on_new_leader;
    /// Broken messages, and why the session ended.
    std::function<void(const ClusterError&)> on_error;
};

}  // namespace fulmar
