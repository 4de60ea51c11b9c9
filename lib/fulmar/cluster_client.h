/// The client of a cluster. To one of ours it sends commands that are applied exactly once, whatever becomes
/// of leaders, and asks questions; to a stock Aeron cluster it offers messages the way Aeron's clients do.
///
///     ClusterClientOptions options;
///     options.ingress_endpoints = "0=10.0.0.1:9002,1=10.0.0.2:9002,2=10.0.0.3:9002";
///     options.on_reply = [](const ClusterReply& reply) { ... };
///     auto cluster = ClusterClient::connect(*client, std::move(options));
///     (*cluster)->send(order);                     // the reply comes to on_reply, by (*cluster)->poll()
///     const auto answer = (*cluster)->call(order); // or wait for it
///
/// When the leader changes, what has no reply goes to the new one, in order; the cluster drops what it has
/// applied before and answers it as it did then. A session that the cluster has given up ends: its open
/// commands are answered kUnknown, and never said in another session.
/// threads: one at a time for each ClusterClient; the media driver's client may have a thread of its own.
/// errors: ClusterError: what the cluster said, or why it said nothing.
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

/// Connecting, step by step, for who must not wait. Dropping it gives up.
class AsyncClusterConnect {
  public:
    explicit AsyncClusterConnect(std::unique_ptr<cluster_client::Connector> connector);
    ~AsyncClusterConnect();
    AsyncClusterConnect(const AsyncClusterConnect&) = delete;
    AsyncClusterConnect& operator=(const AsyncClusterConnect&) = delete;

    /// Does what can be done now. Null while there is more to wait for; after the client or an error it is of
    /// no more use.  errors: also kTimeout, naming the step that waited.
    [[nodiscard]] ClusterResult<std::unique_ptr<ClusterClient>> poll();
    /// What it waits for, for people.
    [[nodiscard]] std::string_view step() const;

  private:
    std::unique_ptr<cluster_client::Connector> connector_;
};

/// A session with a cluster. The media driver's client outlives it.
class ClusterClient {
  public:
    /// Commands without a reply, and questions without an answer, that there may be at once.
    static constexpr std::size_t kCommandsMax = 1024;
    static constexpr std::size_t kQuestionsMax = 256;

    /// Waits up to message_timeout.
    [[nodiscard]] static ClusterResult<std::unique_ptr<ClusterClient>> connect(
        Client& client, ClusterClientOptions options);
    /// With the default egress_channel, members' host names are looked up on a short-lived thread.
    /// errors: options that cannot be.
    [[nodiscard]] static ClusterResult<std::unique_ptr<AsyncClusterConnect>> async_connect(
        Client& client, ClusterClientOptions options);

    explicit ClusterClient(std::unique_ptr<cluster_client::Session> session);
    /// As close(), but open commands are not answered.
    ~ClusterClient();
    ClusterClient(const ClusterClient&) = delete;
    ClusterClient& operator=(const ClusterClient&) = delete;

    /// Takes in what the cluster sent, runs handlers, sends what had to wait, keeps the session alive and
    /// looks for a new leader. Often: that is how soon one is found.  Returns work done.
    int poll(Instant now);
    /// The same, reading the clock.
    int poll();
    /// When the next poll() is due, unless the client has news before. After a poll() that found no work, the
    /// thread may sleep until then (fulmar/waiter.h).
    [[nodiscard]] Instant next_due(Instant now) const;

    // --- commands and questions: for clusters of ours ---

    /// A command to the service, applied once. It is kept and said again until its reply has come.
    SendResult send(std::span<const std::byte> command);
    /// The same, and waits for the reply, which does not go to on_reply.
    /// errors: kTimeout: it stays open, and its reply will come to on_reply; kUnknownOutcome.
    [[nodiscard]] ClusterResult<ClusterAnswer> call(std::span<const std::byte> command);
    /// A question that changes nothing and takes no place in the log. What answers it knows every command
    /// that any client had a reply to when it was asked.
    SendResult read(std::span<const std::byte> question);
    /// The same, and waits for the answer, which does not go to on_answer.
    /// errors: kRefused: the service failed at it, or the answer is too long. The session goes on.
    [[nodiscard]] ClusterResult<ClusterAnswer> query(std::span<const std::byte> question);
    /// Longest command or question: the lesser of what term_length and the cluster's log allow.
    /// units: bytes
    [[nodiscard]] std::size_t max_length() const;
    /// Longest reply, answer or message of a service. A longer reply or answer fails its request, and a
    /// longer message ends the session. term_length raises it.  units: bytes
    [[nodiscard]] std::size_t max_reply_length() const;
    /// Commands without a reply.
    [[nodiscard]] std::size_t open_commands() const;

    // --- Aeron's way: applied at most once, or twice when the application repeats it ---

    /// A message to the services; what they send comes to on_message.
    /// errors: not connected while there is no leader.
    OfferResult offer(std::span<const std::byte> message);

    // --- the session ---

    /// False once it has ended.
    [[nodiscard]] bool is_open() const;
    /// It is kNone while the session is open. Then it is kClosed, kTimedOut (the cluster was silent),
    /// kDeclaredGone (the cluster heard nothing from this client), kTooLong, kDriverGone or kRefused.
    [[nodiscard]] EndReason end_reason() const;
    [[nodiscard]] std::int64_t cluster_session_id() const;
    /// The last that is known.
    [[nodiscard]] ClusterLeader leader() const;
    /// The options' members, and those that the cluster has named since. Give this list to the next
    /// connect(), since the first members may have left. It stays valid after the session's end, and is empty
    /// if the options' list is.
    [[nodiscard]] std::string ingress_endpoints() const;
    [[nodiscard]] Client& client() const;
    /// Tells the cluster. Open commands are answered kUnknown. Idempotent.
    void close();

  private:
    std::unique_ptr<cluster_client::Session> session_;
};

}  // namespace fulmar
