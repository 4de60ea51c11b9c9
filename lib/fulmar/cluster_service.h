/// A cluster's service is a deterministic state machine, of which every member has a copy. All copies receive
/// the same messages in the same order, each once, and only after a quorum has them.
///
/// A service may depend only on what its callbacks receive: not on clocks, random numbers, addresses or other
/// processes. Only the leader sends its replies.
/// threads: all calls come from the member's thread, so a slow call delays the member. That is why snapshots
/// are taken in steps.
/// errors: a service that throws while it handles the log has lost its state: its member ends with one line
/// that says where. A throw in query() fails that query, and one in take_snapshot() fails that snapshot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "fulmar/result.h"
#include "fulmar/snapshot_writer.h"

namespace fulmar {

/// A member's part in the consensus.
enum class ClusterRole : std::uint8_t {
    kFollower,   ///< follows a leader
    kCandidate,  ///< asks for votes
    kLeader      ///< orders the messages
};

/// Who or what has ended a session.
enum class SessionEnd : std::uint8_t {
    kClient,   ///< the client has closed it
    kService,  ///< a service has closed it
    kTimeout,  ///< it was silent for too long
};

/// A client's session as the log knows it.
struct ClusterSession {
    std::int64_t id = 0;  ///< unique in the cluster
    /// The identity that the authenticator has given the client. It is empty without an authenticator.
    std::span<const std::byte> principal{};
};

/// A client's message in the log.
struct ClusterMessage {
    ClusterSession session;            ///< the sender
    std::span<const std::byte> bytes;  ///< valid only during the call
    std::int64_t position = 0;         ///< of the log, after the message
};

/// The actions that a service can take. A context is valid only during the call that receives it.
class ClusterServiceContext {
  public:
    /// The time of the current event, in nanoseconds since 1970 by the members' clocks. It never goes back.
    [[nodiscard]] virtual std::int64_t time_ns() const = 0;
    /// Appends to the reply to the message being handled; outside on_message it does nothing. Where several
    /// services reply to one message, only the first one's reply is sent.
    virtual void reply(std::span<const std::byte> bytes) = 0;
    /// Sends a message to any open session. Returns false if there is no such session.
    virtual bool send(std::int64_t session_id, std::span<const std::byte> bytes) = 0;
    /// Ends a session. Returns false if there is no such session.
    virtual bool close_session(std::int64_t session_id) = 0;
    /// Calls on_timer when the cluster's time has come to `deadline_ns`. The same id again moves it.
    virtual void schedule_timer(std::int64_t correlation_id, std::int64_t deadline_ns) = 0;
    /// Cancels a timer. Returns false if it is not scheduled, or has fired.
    virtual bool cancel_timer(std::int64_t correlation_id) = 0;

  protected:
    ~ClusterServiceContext() = default;
};

/// Takes the answer to a question.
class QueryAnswer {
  public:
    /// Appends bytes to the answer.
    virtual void write(std::span<const std::byte> bytes) = 0;

  protected:
    ~QueryAnswer() = default;
};

/// The base class of a cluster's services.
///
/// Members load services that were compiled for earlier releases, so this class never gets another virtual
/// function. A later version of the interface is a derived class with a higher kClusterServiceVersion. A
/// member calls its functions only on services of that version.
class ClusterService {
  public:
    ClusterService() = default;
    virtual ~ClusterService() = default;
    ClusterService(const ClusterService&) = delete;
    ClusterService& operator=(const ClusterService&) = delete;

    /// Receives each message of the log.
    virtual void on_message(const ClusterMessage& message, ClusterServiceContext& context) = 0;
    /// Called when the cluster's time reaches a timer's deadline.
    virtual void on_timer(std::int64_t correlation_id, ClusterServiceContext& context) {
        (void)correlation_id;
        (void)context;
    }
    /// Called when a client has opened a session.
    virtual void on_session_open(const ClusterSession& session, ClusterServiceContext& context) {
        (void)session;
        (void)context;
    }
    /// Called when a session has ended.
    virtual void on_session_close(
        const ClusterSession& session, SessionEnd why, ClusterServiceContext& context) {
        (void)session;
        (void)why;
        (void)context;
    }
    /// Called when this member's role changes. Roles differ between the copies, so the state must not depend
    /// on them.
    virtual void on_role(ClusterRole role) { (void)role; }

    /// Answers a question, which does not enter the log and must change nothing. The state is at least as new
    /// as any that a client had seen when it asked.
    virtual void query(std::span<const std::byte> question, QueryAnswer& answer) const {
        (void)question;
        (void)answer;
    }

    /// Writes about `bytes_wanted` of the state, and returns true after the last part. Nothing is applied
    /// between the calls. Write at least one record, even for an empty state. A snapshot fails without one,
    /// with a record that is empty or longer than SnapshotWriter::kRecordMax, or by a throw. The calls then
    /// go on, so that the service can finish. After three throws the member takes no snapshot until it is
    /// restarted.
    [[nodiscard]] virtual bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) = 0;
    /// A new service gets the records of a snapshot, before anything else.
    /// errors: what is wrong with a record; the member ends with it.
    [[nodiscard]] virtual Status load_snapshot(std::span<const std::byte> record) = 0;
};

/// The version of the interface that this header declares.
inline constexpr std::uint32_t kClusterServiceVersion = 1;

/// The function that a shared object exports as `fulmar_cluster_service`, for `fulmar-node` to load. It makes
/// a service from the configuration's text for it. On failure it writes the reason into `error`, and returns
/// null.
using ClusterServiceFactory = ClusterService* (*)(const char* settings, char* error,
    std::size_t error_length);
/// The symbol of the ClusterServiceFactory.
inline constexpr std::string_view kClusterServiceFactoryName = "fulmar_cluster_service";
/// The symbol of the service's version.
inline constexpr std::string_view kClusterServiceVersionName = "fulmar_cluster_service_version";

}  // namespace fulmar

/// The version of the service that the factory makes. Whoever includes this header exports it. A member
/// refuses a version that it does not know; an object without this variable has version 1. Weak, and not
/// `inline`: a process has one inline variable for all its objects, and each object needs its own.
extern "C" {
[[gnu::weak, gnu::visibility("default")]] extern const std::uint32_t fulmar_cluster_service_version;
const std::uint32_t fulmar_cluster_service_version = fulmar::kClusterServiceVersion;
}
