/// Clients that want a session, until they have one or know why not. Whoever does not lead sends them to who
/// does; while nobody does, they wait.
///
/// A session is there when the log says so: its client hears OK after a quorum has it.
/// threads: the member's.
/// bounds: kPendingMax requests have a stream at a time, and kQueuedMax more wait for one. A further client is
/// not answered, and tries again. Requests from quiet ingress streams come first, and have up to
/// kReservedPlaces more, so a client that floods keeps no other one out.
/// source: Aeron 1.53, connecting to a cluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/client_messages.h"
#include "cluster/session_table.h"
#include "cluster_member/egress_streams.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/options.h"
#include "cluster_member/outside_authenticator.h"
#include "fulmar/link_peer.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

/// Who leads, as clients are told.
struct Leadership {
    raft::Term term = 0;
    raft::MemberId leader = raft::kNobody;
    /// This member does, and has applied all that came before its term.
    bool is_ours = false;
};

class ClientConnects {
  public:
    static constexpr std::size_t kPendingMax = 256;
    static constexpr std::size_t kQueuedMax = 4096;
    static constexpr std::size_t kReservedPlaces = 64;

    /// draw: the member's secret randomness.
    ClientConnects(
        const MemberOptions& options, EgressStreams& streams, LogAppender& log, const Secret& draw = {})
        : options_(options), streams_(streams), log_(log), draws_(draw) {}

    /// source: it names the image that has brought the request.
    void on_request(const sbe::Decoder<SessionConnectRequest>& request, std::int64_t source,
        const LinkPeer* peer, Instant now);
    void on_challenge_response(
        const sbe::Decoder<ChallengeResponse>& response, const LinkPeer* peer, Instant now);

    /// Returns why the leader opens no session for a tenant, or an empty text. opening: how many it is
    /// opening for that tenant already.
    using TenantCheck = std::function<std::string(const std::string& tenant, std::size_t opening)>;
    void set_tenant_check(TenantCheck check) { check_tenant_ = std::move(check); }

    /// Unless it is null, it decides in place of MemberOptions::authenticator.
    void set_authenticator(OutsideAuthenticator* outside) { outside_ = outside; }

    /// See ClientService::refuse_all().
    void refuse_all(std::string_view why) { refusal_ = why; }
    /// Who leads has changed: what was put into the log may not be there.
    void on_leadership();
    /// `open_sessions` have one already; `next_id` is free for the next.
    int poll(Instant now, const Leadership& leadership, std::size_t open_sessions, SessionId next_id);

    /// The log has opened this session: the way to its client, if that is here.
    [[nodiscard]] std::unique_ptr<Egress> take_opened(SessionId session_id);
    [[nodiscard]] std::size_t size() const { return pending_.size(); }
    /// Returns whether clients have lately asked again and again, and no stream has reached one of them.
    [[nodiscard]] bool reaches_nobody(Instant now) const;

  private:
    enum class State : std::uint8_t {
        kNew,
        kToAsk,          ///< the outside authenticator has not taken its credentials yet
        kAsked,          ///< it has
        kChallenged,     ///< it has to prove more
        kAuthenticated,  ///< the log is to be told
        kLogged,         ///< it was, as session_id
        kAnswered,       ///< was told why not, or where to go
    };
    struct Pending {
        State state = State::kNew;
        std::int64_t correlation_id = 0;
        std::int64_t authentication_id = 0;
        std::int64_t source = 0;
        std::size_t rank = 0;  ///< how many requests of its source were open when it came, up to kFloodRank
        std::int32_t version = 0;
        std::int32_t response_stream_id = 0;
        std::string response_channel;  ///< as the log is to have it
        std::string owner;
        bool is_tenant = false;
        bool was_challenged = false;
        std::string role_refusal;  ///< It is empty if its peer may open a session.
        std::vector<std::byte> credentials;
        std::vector<std::byte> principal;
        std::unique_ptr<Egress> egress;
        SessionId session_id = -1;
        Instant deadline;
        Instant asked_at;
        Instant opened_at = Instant::never();  ///< when the driver had made its stream
    };

    [[nodiscard]] bool has_place(std::size_t rank) const;
    [[nodiscard]] bool is_stalled(const Pending& pending, Instant now) const;
    /// Opens streams for the first queued requests, as far as there is room.
    void take_queued(Instant now);
    void make_room(Instant now);
    void note_dropped();
    [[nodiscard]] int advance(Pending& pending, Instant now, const Leadership& leadership);
    [[nodiscard]] std::string tenant_refusal(const Pending& pending) const;
    void authenticate(Pending& pending, Instant now);
    [[nodiscard]] bool await_outside(Pending& pending, Instant now);
    void obey(Pending& pending, archive::Authenticator::Decision decision);
    [[nodiscard]] bool refuse_if_full(Pending& pending, const Leadership& leadership);
    void answer(Pending& pending, const Leadership& leadership, EventCode code, const std::string& detail);
    [[nodiscard]] bool open(Pending& pending);
    [[nodiscard]] SessionId choose_id() const;

    const MemberOptions& options_;
    EgressStreams& streams_;
    LogAppender& log_;
    const MacKey draws_;
    std::vector<std::unique_ptr<Pending>> pending_;
    std::deque<std::unique_ptr<Pending>> queued_;
    std::string_view refusal_;
    TenantCheck check_tenant_;
    OutsideAuthenticator* outside_ = nullptr;
    Instant reached_at_{};  // when a stream to a client was last seen connected
    // When the first and the last of the requests that came after that ran out of time.
    Instant first_unreached_ = Instant::never();
    Instant last_unreached_{};
    std::int64_t authentications_ = 0;
    std::size_t asked_ = 0;  // questions that the outside authenticator has yet to answer
    SessionId next_session_id_ = 1;
    std::size_t sessions_ = 0;  // open, or put into the log to be so
};

/// `id=host:port` of all members, as clients are told.
[[nodiscard]] std::string ingress_endpoints(const MemberOptions& options);

}  // namespace fulmar::cluster
