/// An operator's questions to a member, and commands to its cluster.
///
/// Each call has two functions. poll() does what is due, and must not be called again after it has returned a
/// result or an error. interrupted() returns the error for an operator who gives up before that. A connection
/// serves one call at a time, and outlives it.
/// threads: the connection's owner.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "operator_client/connection.h"
#include "sequencer/leader/control/operator_types.h"

namespace fulmar::operator_client {

/// The pause before a command is repeated, and between two questions for the leader.
inline constexpr Duration kRepeatPause = milliseconds(20);

/// A command to a cluster. Its verb is not a question.
struct ClusterCommand {
    cluster::OperatorVerb verb = cluster::OperatorVerb::kSnapshot;
    std::int32_t member = -1;  ///< the member that the verb is about
    std::string address{};     ///< kAdd: the `host:port` at which the other members reach it
    std::string ingress{};     ///< kAdd: where clients reach it, if that differs
    std::string backup{};      ///< kRetireBackup: its name
};

[[nodiscard]] Request request_for(const sequencer::StatusQuestion& question);
[[nodiscard]] Request request_for(const ClusterCommand& command);

/// These two return the errors for a command that may have been carried out.
[[nodiscard]] CallError outcome_overdue();
[[nodiscard]] CallError outcome_abandoned();

/// Sends one request, not before `start`, and returns the answer as it came.
/// errors: no answer comes within the connection's timeout.
class RequestCall {
  public:
    RequestCall(Connection& connection, Request request, Instant start = {})
        : connection_(&connection), request_(std::move(request)), start_(start) {}

    [[nodiscard]] CallProgress<AnswerBytes> poll(Instant now);
    [[nodiscard]] CallError interrupted() const;

  private:
    [[nodiscard]] bool may_take_effect() const;

    Connection* connection_;
    Request request_;
    Instant start_;
    std::optional<Instant> deadline_;  // It is set when the request is opened.
};

/// Returns the member's status. With `leader_deadline` it asks again until the status names a leader, because
/// a command would get lost on its way to a dead one.
/// errors: those of RequestCall, or there is no leader by that deadline.
class StatusCall {
  public:
    explicit StatusCall(
        Connection& connection, std::optional<Instant> leader_deadline = {}, Instant start = {});

    [[nodiscard]] CallProgress<MemberStatus> poll(Instant now);
    [[nodiscard]] CallError interrupted() const;

  private:
    [[nodiscard]] CallError no_leader() const;

    Connection* connection_;
    std::optional<Instant> leader_deadline_;
    RequestCall request_;
    bool was_leaderless_ = false;
};

/// Gives a command, and repeats it while the member says that it has done nothing yet.
/// errors: why the command was not carried out.
class ClusterCall {
  public:
    ClusterCall(Connection& connection, const ClusterCommand& command, Instant now);

    [[nodiscard]] CallProgress<Done> poll(Instant now);
    [[nodiscard]] CallError interrupted() const;

  private:
    [[nodiscard]] StatusCall status_call(Instant start) const;

    Connection& connection_;
    const Request request_;
    const Instant deadline_;
    // An attempt asks for the status first, and then gives the command.
    StatusCall status_;
    std::optional<MemberStatus> before_;
    RequestCall command_;
    std::optional<CallError> last_refusal_;
};

}  // namespace fulmar::operator_client
