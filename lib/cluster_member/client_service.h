/// Everything that a member does for its clients. A member that does not lead only redirects them to the
/// leader. The leader puts their messages into the log, fires the services' timers, answers queries, and
/// sends the replicated state's replies.
/// threads: the member's thread.
/// errors: error() is permanent.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "cluster/state_machine.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/ingress.h"
#include "cluster_member/pending_reads.h"

namespace fulmar::cluster {

class ClientService {
  public:
    /// All of these outlive this object.
    struct Parts {
        const MemberOptions& options;
        Client& client;
        raft::Node& node;
        StateMachine& state;
        LogAppender& appender;
        HealthWatch& health;
    };
    /// draw: the member's secret randomness.
    ClientService(const Parts& parts, const Secret& draw);

    [[nodiscard]] const Leadership& leadership() const { return leadership_; }
    void set_leadership(const Leadership& leadership, Instant now) {
        if (leadership.is_ours != leadership_.is_ours || leadership.term != leadership_.term) [[unlikely]] {
            on_change(leadership, now);
        }
        leadership_ = leadership;
    }

    /// Ends all sessions and refuses new ones, with the reason `why`. An empty `why` ends the refusal. The
    /// text must outlive this object.
    void refuse_all(std::string_view why) {
        connects_.refuse_all(why);
        if (!why.empty() && leadership_.is_ours) {
            sessions_.end_all(why);
        }
    }

    /// Moves clients' messages into the log and replies to the clients. Returns the work done.
    /// is_behind: the services have more committed messages than a turn takes, so new ones wait in their
    /// streams.
    int poll(Instant now, bool is_behind);
    /// Returns when a service's timer or the ingress needs a poll.
    [[nodiscard]] Instant next_due(Instant now) const;
    /// Serves clients that are connecting, and returns the work done.
    int do_chores(Instant now) {
        return connects_.poll(now, leadership_, state_.sessions().size(), state_.next_session_id());
    }

    /// See MemberHealth::are_answers_lost.
    [[nodiscard]] bool are_answers_lost(Instant now) const {
        return leadership_.is_ours && connects_.reaches_nobody(now) && !sessions_.reaches_any();
    }

    /// Handles a visit that asks where the log ends (ConfirmEnd). Returns false for any other request.
    [[nodiscard]] bool on_visit(Visit& visit);

    // These forward the output of the replicated state (StateOutput) to the clients, if this member leads.
    void on_opened(const SessionTable::Session& session, Instant now);
    void on_closed(const SessionTable::Opening& session, CloseReason why);
    void on_reply(SessionId id, std::uint64_t sequence, ReplyCode code, std::int64_t position,
        std::span<const std::byte> bytes);
    void on_message(SessionId id, std::span<const std::byte> bytes);

    [[nodiscard]] ClientConnects& connects() { return connects_; }
    [[nodiscard]] ClientSessions& sessions() { return sessions_; }
    [[nodiscard]] const ClientSessions& sessions() const { return sessions_; }
    [[nodiscard]] PendingReads& reads() { return reads_; }
    [[nodiscard]] Ingress& ingress() { return ingress_; }
    [[nodiscard]] bool is_open() const { return ingress_.is_open(); }
    [[nodiscard]] const std::optional<Error>& error() const { return ingress_.error(); }

  private:
    void on_change(const Leadership& leadership, Instant now);
    void fire_timers();

    const MemberOptions& options_;
    raft::Node& node_;
    StateMachine& state_;
    LogAppender& appender_;
    HealthWatch& health_;
    Leadership leadership_;
    EgressStreams streams_;
    ClientConnects connects_;
    ClientSessions sessions_;
    PendingReads reads_;
    Ingress ingress_;
    std::optional<std::int64_t> due_timer_;  // a due timer whose event the log has not accepted yet
};

}  // namespace fulmar::cluster
