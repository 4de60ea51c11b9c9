/// What an application is to a cluster: a deterministic state machine, of which every member has a copy. All
/// copies see the same messages in the same order, each once, and only such as a quorum has.
///
/// Whatever a service does may depend on nothing but what it was told here: not on clocks, random numbers,
/// addresses or other processes. What it answers leaves the cluster from the leader alone.
/// threads: all from one, the member's: what takes long holds it up. Snapshots are taken in steps for that.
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

enum class ClusterRole : std::uint8_t { kFollower, kCandidate, kLeader };

enum class SessionEnd : std::uint8_t {
    kClient,   ///< it asked for it
    kService,  ///< a service did
    kTimeout,  ///< it was silent for too long
};

/// A client's session as the log knows it.
struct ClusterSession {
    std::int64_t id = 0;
    /// What the authenticator made of its credentials; empty without one.
    std::span<const std::byte> principal{};
};

struct ClusterMessage {
    ClusterSession session;
    std::span<const std::byte> bytes;
    std::int64_t position = 0;  ///< of the log, behind the message
};

/// What a service can do; good during the call that it is given to.
class ClusterServiceContext {
  public:
    /// Of what is being handled: nanoseconds since 1970 by the members' clocks, never less than before.
    [[nodiscard]] virtual std::int64_t time_ns() const = 0;
    /// Appends to the reply to the message being handled; outside on_message it does nothing. Where several
    /// services reply to one message, only the first one's reply is sent.
    virtual void reply(std::span<const std::byte> bytes) = 0;
    /// A message of its own to any open session. False: there is none of that id.
    virtual bool send(std::int64_t session_id, std::span<const std::byte> bytes) = 0;
    /// Ends a session. False: there is none of that id.
    virtual bool close_session(std::int64_t session_id) = 0;
    /// Calls on_timer when the cluster's time has come to `deadline_ns`. The same id again moves it.
    virtual void schedule_timer(std::int64_t correlation_id, std::int64_t deadline_ns) = 0;
    /// False: it is not scheduled, or has fired.
    virtual bool cancel_timer(std::int64_t correlation_id) = 0;

  protected:
    ~ClusterServiceContext() = default;
};

/// Takes the answer to a question.
class QueryAnswer {
  public:
    virtual void write(std::span<const std::byte> bytes) = 0;

  protected:
    ~QueryAnswer() = default;
};

/// Objects that were compiled long ago are called by the places of these virtual functions, so the class
/// never gets another one. A later version of the interface is a class derived from this one, and
/// kClusterServiceVersion grows with it; a member calls its functions on services of that version alone.
class ClusterService {
  public:
    ClusterService() = default;
    virtual ~ClusterService() = default;
    ClusterService(const ClusterService&) = delete;
    ClusterService& operator=(const ClusterService&) = delete;

    virtual void on_message(const ClusterMessage& message, ClusterServiceContext& context) = 0;
    virtual void on_timer(std::int64_t correlation_id, ClusterServiceContext& context) {
        (void)correlation_id;
        (void)context;
    }
    virtual void on_session_open(const ClusterSession& session, ClusterServiceContext& context) {
        (void)session;
        (void)context;
    }
    virtual void on_session_close(
        const ClusterSession& session, SessionEnd why, ClusterServiceContext& context) {
        (void)session;
        (void)why;
        (void)context;
    }
    /// This member's own; differs between copies, so that state must not depend on it.
    virtual void on_role(ClusterRole role) { (void)role; }

    /// Answers a read that takes no place in the log and changes nothing; the state is at least as new as any
    /// that a client has heard of when it asked.
    virtual void query(std::span<const std::byte> question, QueryAnswer& answer) const {
        (void)question;
        (void)answer;
    }

    /// Writes a part of its state, about `bytes_wanted`; called again until it answers true, for all is
    /// written. Between the calls nothing is applied. A record that is empty or longer than
    /// SnapshotWriter::kRecordMax fails the snapshot, and so does a throw. The calls then go on, so that the
    /// service can finish. After three throws the member takes no snapshot until it is restarted.
    [[nodiscard]] virtual bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) = 0;
    /// A new service gets the records of a snapshot, before anything else.
    /// errors: what is wrong with a record; the member ends with it.
    [[nodiscard]] virtual Status load_snapshot(std::span<const std::byte> record) = 0;
};

/// Of the classes above, as this header has them.
inline constexpr std::uint32_t kClusterServiceVersion = 1;

/// What a shared object exports for `fulmar-node` to load, by the name `fulmar_cluster_service`: makes a
/// service of the text its configuration has for it, or answers null after it wrote why into `error`.
using ClusterServiceFactory = ClusterService* (*)(const char* settings, char* error,
    std::size_t error_length);
inline constexpr std::string_view kClusterServiceFactoryName = "fulmar_cluster_service";
inline constexpr std::string_view kClusterServiceVersionName = "fulmar_cluster_service_version";

}  // namespace fulmar

/// The version of the service that the factory makes. Whoever includes this header exports it. A member
/// refuses a version that it does not know; an object without this variable has version 1. Weak, and not
/// `inline`: a process has one inline variable for all its objects, and each object needs its own.
extern "C" {
[[gnu::weak, gnu::visibility("default")]] extern const std::uint32_t fulmar_cluster_service_version;
const std::uint32_t fulmar_cluster_service_version = fulmar::kClusterServiceVersion;
}
