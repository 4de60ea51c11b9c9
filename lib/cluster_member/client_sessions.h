/// A leader's side of the sessions that the log has opened: the way back to each client, and when it was last
/// heard of. Nothing here outlives its leadership; the next leader makes its own, and tells each client so.
///
/// A client times out only if the leader could have heard it. While its next message waits in its stream, its
/// keep-alives wait too, and it counts as alive for as long as it listens on its response channel.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/state_machine.h"
#include "cluster_member/busy_images.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/egress_streams.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/options.h"
#include "cluster_member/peers.h"

namespace fulmar::cluster {

class ClientSessions {
  public:
    struct Session {
        SessionId id = 0;
        std::unique_ptr<Egress> egress;
        std::int64_t correlation_id = 0;   ///< of the request that opened it
        std::vector<std::byte> principal;  ///< It is empty unless it is one of the member's own logins.
        std::string owner;                 ///< the peer_name() of whoever has opened it
        Instant heard;                     ///< when a message of it was last consumed
        std::optional<Instant> held;       ///< when a message of it was last left in its stream
        std::int64_t held_in = -1;         ///< the correlation id of that image
        Instant assure_at;
        Instant closes_at = Instant::never();  ///< It is set if the session is shut out for lack of a login.
        bool sends_requests = false;  ///< It has sent a command or a question, so it is no stock client.
        bool is_of_service = false;   ///< It helps to answer the clients, as a sequencer's replica does.
        bool is_tenant = false;       ///< A tenant has opened it.
        bool is_outside = false;      ///< An OutsideAuthenticator has admitted it.
        std::int32_t placement = 0;   ///< what its program has told of layout/placement.h, or 0
        bool is_told = false;         ///< who leads; or it knows by itself
        bool is_ending = false;       ///< the log is to close it, or was told to
        CloseReason reason = CloseReason::kTimeout;
        std::string detail;             ///< for the client, where there is more to say than the reason
        bool is_logged = false;         ///< so it was
        bool is_login_checked = false;  ///< against the authenticator's present list
        bool is_due = false;            ///< it is listed in due_
    };

    struct Silence {
        SessionId session = 0;
        Duration length;
    };

    ClientSessions(const MemberOptions& options, EgressStreams& streams, LogAppender& log)
        : options_(options), streams_(streams), log_(log) {}

    /// They have the clients' messages.
    void set_images(BusyImages& images) { images_ = &images; }
    /// `make` returns the HistoryNotice that each new session gets, or no bytes.
    void set_notice(std::function<std::vector<std::byte>()> make) { make_notice_ = std::move(make); }

    /// This member may be elected soon. It opens streams to the first few clients, which prepare() takes
    /// over.
    void open_spare_streams(const SessionTable& open);
    void drop_spare_streams() { spare_.clear(); }
    /// This member is elected: the ways to these are made while its log makes ready.
    void prepare(const SessionTable& open, Instant now);
    /// Among many sessions, a new leader opens only a few streams at a time. A few more may skip their turn.
    void open_stream(SessionId id);
    /// It leads from now on: each open session hears of it.
    void lead(raft::Term term, const SessionTable& open, Instant now);
    /// It does not any more.
    void clear() {
        sessions_.clear();
        unopened_.clear();
        opening_.clear();
        leaving_.clear();
        due_.clear();
        checked_.clear();
        unchecked_ = 0;
        has_last_timed_out_ = false;
    }

    /// The log has opened it. `egress`: where this member was asked for it; else one is made.
    void open(const SessionTable::Session& session, std::unique_ptr<Egress> egress, Instant now);
    void close(SessionId id, CloseReason why);
    /// The log has closed it, and its client may miss that. Every member calls it, the leader before close().
    void note_closed(const SessionTable::Opening& opening, CloseReason why, std::int64_t time_ns);
    /// A leader may die before a client has heard of a service's close. A new one tells those clients again.
    void tell_closed(std::int64_t time_ns);
    /// A message names a session that is not open. If that has ended lately, its client hears so again.
    void on_unknown(SessionId id, const LinkPeer* peer, Instant now);
    /// Null: there is none, or not here.
    [[nodiscard]] Session* find(SessionId id) {
        const auto found = sessions_.find(id);
        return found == sessions_.end() ? nullptr : &found->second;
    }
    /// Returns whether a message of `peer` may use the session so. Another peer's attempt is reported, and an
    /// owner that lacks the right loses the session.
    [[nodiscard]] bool admit(Session& session, const LinkPeer* peer, Right right) {
        return peer == nullptr || admit_sealed(session, *peer, right);
    }
    /// The client's next message stays in its stream for now. Returns true when the caller is to tell it that
    /// the leader lives, so that it does not give the session up.
    [[nodiscard]] bool hold(Session& session, Instant now) const;
    /// The present message shows that its session helps to answer the clients.
    void mark_as_service(Session& session) {
        session.is_of_service = true;
        if (images_ != nullptr) {
            images_->favour(images_->present());
        }
    }
    /// The session's held message can be taken now, so its stream is read in the next round.
    void call(SessionId id) {
        if (const Session* session = find(id); session != nullptr && images_ != nullptr) {
            images_->call(session->held_in);
        }
    }
    /// It shall end, by way of the log.
    void end(Session& session, CloseReason why, std::string detail = {}) {
        session.is_ending = true;
        session.reason = why;
        session.detail = std::move(detail);
        make_due(session);
    }
    void end_all(std::string_view detail);
    /// The authenticator has a new list. Sessions of principals that it lacks end within a second.
    void check_logins();
    /// It has missed who leads.
    void tell_again(Session& session) {
        session.is_told = false;
        open_stream(session.id);
        make_due(session);
    }
    /// A message of type M to one client, with the application's bytes behind it. Nothing where the session
    /// is not here.
    template <class M, class Fill>
    void post(SessionId id, Fill&& fill, std::span<const std::byte> payload = {}) {
        // A service may write to every session, and knows nothing of tenants.
        if (Session* session = find(id);
            session != nullptr && !(std::is_same_v<M, SessionMessageHeader> && session->is_tenant)) {
            session->egress->post<M>(fill, payload);
            if (!session->egress->is_clear()) {
                make_due(*session);
            }
        }
    }

    int poll(Instant now) { return now < next_check_ && due_.empty() && unopened_.empty() ? 0 : work(now); }
    /// Whether the next poll looks for silent sessions.
    [[nodiscard]] bool is_check_due(Instant now) const { return now >= next_check_; }
    /// Nothing wakes the member when a slow client makes room in its stream.
    [[nodiscard]] Instant next_due(Instant now) const {
        return due_.empty() ? Instant::never() : now + milliseconds(1);
    }
    [[nodiscard]] std::size_t size() const { return sessions_.size(); }
    /// Returns the clients that have missed a keep-alive.
    [[nodiscard]] std::vector<Silence> silences(Instant now) const;
    /// What the leader has last said of that. lead() goes on from it.
    [[nodiscard]] std::vector<Silence>& told_silences() { return told_silences_; }
    /// Returns the tenants that have a session.
    [[nodiscard]] std::set<std::string> tenants() const;
    [[nodiscard]] std::size_t count_of(std::string_view owner) const;
    /// The last sessions have timed out, and no client has come since. Either they died, or clients cannot
    /// reach this leader.
    [[nodiscard]] bool has_lost_clients() const { return has_last_timed_out_ && sessions_.empty(); }
    /// It is also true without sessions.
    [[nodiscard]] bool are_most_silent(Instant since) const;
    /// Returns whether the stream to any client is connected, not counting the service's own.
    [[nodiscard]] bool reaches_any() const;
    [[nodiscard]] const MemberOptions& options() const { return options_; }

  private:
    struct Unopened {
        std::string channel;
        std::int32_t stream_id = 0;
    };
    struct Leaving {
        std::unique_ptr<Egress> egress;
        Instant deadline;          ///< Without progress, the stream counts as stalled after this.
        Instant connects_until{};  ///< A new leader's stream has so long to connect.
        SessionId id = 0;
    };
    struct Closed {
        SessionTable::Opening opening;
        std::string detail;
        std::int64_t time_ns = 0;
        bool is_owed = false;   ///< The next tell_closed() tells its client.
        Instant quiet_until{};  ///< Until then, the last closing event may still be on its way.
    };

    int work(Instant now);
    void open_next_streams();
    /// Makes a way to the client if `egress` is null.
    Session& add(const SessionTable::Opening& opening, std::unique_ptr<Egress> egress, Instant now);
    /// Returns the spare stream to the client if that is sound, or else a new one.
    [[nodiscard]] std::unique_ptr<Egress> stream_to(const SessionTable::Opening& opening);
    [[nodiscard]] bool admit_sealed(Session& session, const LinkPeer& peer, Right right);
    void make_due(Session& session) {
        if (!std::exchange(session.is_due, true)) {
            due_.push_back(session.id);
        }
    }
    void tell_open(SessionId id, Session& session);
    void tell_leader(SessionId id, Session& session);
    [[nodiscard]] Closed* find_closed(SessionId id);
    void tell_end(Closed& closed, Instant now);
    void dismiss(SessionId id, std::unique_ptr<Egress> egress, std::string_view detail);
    /// Returns whether nothing is left to do for it.
    [[nodiscard]] bool attend(SessionId id, Session& session);
    void check(Instant now);
    void serve_leaving(Instant now);
    /// This member has read nothing for so long, which does not count as its clients' silence.
    void discount_pause(Duration pause, Instant now);
    void check(Session& session, Instant now);
    void shut_out(Session& session, Instant now);

    const MemberOptions& options_;
    EgressStreams& streams_;
    LogAppender& log_;
    std::string endpoints_;  // of the members, as they were when this one began to lead
    std::function<std::vector<std::byte>()> make_notice_;
    raft::Term term_ = 0;
    std::unordered_map<SessionId, Session> sessions_;
    std::unordered_map<SessionId, std::unique_ptr<Egress>> spare_;
    std::map<SessionId, Unopened> unopened_;  ///< the sessions whose streams wait their turn
    std::vector<SessionId> opening_;          ///< those whose streams the driver is making
    /// A closed session's stream stays until the closing event is sent. The newest comes first.
    std::list<Leaving> leaving_;
    std::deque<Closed> closed_;
    /// Only these sessions have something to send or to log, so a round looks at no others. Here and in
    /// checked_, the id of a closed session stays until its turn comes.
    std::vector<SessionId> due_;
    /// All sessions, in the order in which they are checked for time-outs.
    std::vector<SessionId> checked_;
    std::size_t unchecked_ = 0;  ///< so many at the front of checked_ still wait for their turn
    Instant next_check_;
    Instant parted_at_;  ///< about when a client last closed its session itself
    bool has_last_timed_out_ = false;
    BusyImages* images_ = nullptr;
    std::vector<Silence> told_silences_;
};

}  // namespace fulmar::cluster
