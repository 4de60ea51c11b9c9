/// The client of a cluster. A Fulmar cluster applies its commands exactly once, even if leaders fail, and
/// answers its questions. To an Aeron cluster it offers messages as Aeron's clients do.
///
///     ClusterClientOptions options;
///     options.ingress_endpoints = "0=10.0.0.1:9002,1=10.0.0.2:9002,2=10.0.0.3:9002";
///     options.on_reply = [](const ClusterReply& reply) { ... };
///     auto cluster = ClusterClient::connect(*client, std::move(options));
///     (*cluster)->send(order);                     // the reply comes to on_reply, by (*cluster)->poll()
///     const auto answer = (*cluster)->call(order); // or wait for it
///
/// When the leader changes, the client sends the commands without a reply to the new leader, in order. The
/// cluster skips those that it has applied, and repeats their replies. If the cluster gives a session up, its
/// open commands end with kUnknown, and are not repeated in another session.
/// threads: one at a time for each ClusterClient; the media driver's client may have a thread of its own.
/// errors: a ClusterError has the cluster's answer, or the reason why there is none.
/// source: Aeron cluster client protocol; commands and questions are ours.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/client.h"
#include "fulmar/cluster/options.h"
#include "fulmar/cluster/send_result.h"
#include "fulmar/end_reason.h"

namespace fulmar {

namespace connecting {
template <class Handshake>
class Connector;
}  // namespace connecting

namespace cluster_client {
class Handshake;
using Connector = connecting::Connector<Handshake>;
class Session;
}  // namespace cluster_client

class ClusterClient;

/// A connection attempt that never blocks. Destroying it abandons the attempt.
class AsyncClusterConnect {
  public:
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit AsyncClusterConnect(std::unique_ptr<cluster_client::Connector> connector);
    ~AsyncClusterConnect();
    AsyncClusterConnect(const AsyncClusterConnect&) = delete;
    AsyncClusterConnect& operator=(const AsyncClusterConnect&) = delete;

    /// Advances the attempt. Returns null while it is not complete. Do not poll again after a client or an
    /// error was returned.
    /// errors: kTimeout names the step that has waited too long.
    [[nodiscard]] ClusterResult<std::unique_ptr<ClusterClient>> poll();
    /// Describes what the attempt waits for.
    [[nodiscard]] std::string_view step() const;

  private:
    friend class ClusterClient;

    std::unique_ptr<cluster_client::Connector> connector_;
    void (*on_left_)(const ClusterError&) = nullptr;
};

/// A session with a cluster. The media driver's client outlives it.
class ClusterClient {
  public:
    /// The most commands that may be without a reply at once.
    static constexpr std::size_t kCommandsMax = 1024;
    /// The most questions that may be without an answer at once.
    static constexpr std::size_t kQuestionsMax = 256;

    /// Connects, and waits for up to `message_timeout`.
    [[nodiscard]] static ClusterResult<std::unique_ptr<ClusterClient>> connect(
        Client& client, ClusterClientOptions options);
    /// Begins to connect without waiting. With the default egress_channel, members' host names are looked up
    /// on a short-lived thread.
    /// errors: the options are not valid.
    [[nodiscard]] static ClusterResult<std::unique_ptr<AsyncClusterConnect>> async_connect(
        Client& client, ClusterClientOptions options);

    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit ClusterClient(std::unique_ptr<cluster_client::Session> session);
    /// Waits for the open commands while they make progress, and gives up after 5 s without any. It reports
    /// the rest to on_error, or else to stderr, and calls no other handler.
    ~ClusterClient();
    ClusterClient(const ClusterClient&) = delete;
    ClusterClient& operator=(const ClusterClient&) = delete;

    /// Receives the cluster's messages, runs handlers, sends queued messages, keeps the session alive, and
    /// looks for a new leader. Frequent polls find a new leader sooner. Returns the amount of work done.
    int poll(Instant now);
    /// Like the overload above, and reads the clock itself.
    int poll();
    /// When the next poll() is due, unless the client has news before. After a poll() that found no work, the
    /// thread may sleep until then (fulmar/waiter.h).
    [[nodiscard]] Instant next_due(Instant now) const;

    // --- commands and questions: for clusters of ours ---

    /// Sends a command, which the service applies once. The client repeats it until its reply has come.
    SendResult send(std::span<const std::byte> command);
    /// Like send(), and waits for the reply, which does not go to on_reply.
    /// errors: kTimeout: it stays open, and its reply will come to on_reply; kUnknownOutcome.
    [[nodiscard]] ClusterResult<ClusterAnswer> call(std::span<const std::byte> command);
    /// Sends a question, which changes nothing and does not enter the log. The answer reflects every command
    /// whose reply any client had when it was asked.
    SendResult read(std::span<const std::byte> question);
    /// Like read(), and waits for the answer, which does not go to on_answer.
    /// errors: kRefused: the service failed at it, or the answer is too long. The session goes on.
    [[nodiscard]] ClusterResult<ClusterAnswer> query(std::span<const std::byte> question);
    /// Longest command or question: the lesser of what term_length and the cluster's log allow.
    /// units: bytes
    [[nodiscard]] std::size_t max_length() const;
    /// Longest reply, answer or message of a service. A longer reply or answer fails its request, and a
    /// longer message ends the session. term_length raises it.  units: bytes
    [[nodiscard]] std::size_t max_reply_length() const;
    /// The number of commands without a reply.
    [[nodiscard]] std::size_t open_commands() const;

    // --- Aeron's way: applied at most once, or twice when the application repeats it ---

    /// Offers a message as Aeron's clients do, without repeating it. The services' messages go to on_message.
    /// errors: not connected while there is no leader.
    OfferResult offer(std::span<const std::byte> message);

    // --- the session ---

    /// False once the session has ended.
    [[nodiscard]] bool is_open() const;
    /// It is kNone while the session is open. Then it is kClosed, kTimedOut (the cluster was silent),
    /// kDeclaredGone (the cluster heard nothing from this client), kTooLong, kDriverGone or kRefused.
    [[nodiscard]] EndReason end_reason() const;
    /// The cluster's id of this session.
    [[nodiscard]] std::int64_t cluster_session_id() const;
    /// The last known leader.
    [[nodiscard]] ClusterLeader leader() const;
    /// The options' members, and those that the cluster has named since. Give this list to the next
    /// connect(), since the first members may have left. It stays valid after the session's end, and is empty
    /// if the options' list is.
    [[nodiscard]] std::string ingress_endpoints() const;
    /// The media driver's client.
    [[nodiscard]] Client& client() const;
    /// Ends the session. Open commands end with kUnknown. Further calls do nothing.
    void close();

  private:
    std::unique_ptr<cluster_client::Session> session_;
};

}  // namespace fulmar
