#include "cluster_member/client_connects.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/plant.h"
#include "cluster/session_details.h"
#include "cluster_member/peers.h"
#include "cluster_member/sealing.h"
#include "cluster_member/tenants.h"
#include "config/aliases.h"

namespace fulmar::cluster {
namespace {

/// Long enough for an official client's whole attempt.
constexpr Duration kConnectPatience = seconds(5);
/// A client that is turned away asks the next member at once, which may turn it away too.
constexpr Duration kTurnAwayAfter = milliseconds(100);
/// A client that goes on asking has another request run out within this time.
constexpr Duration kUnreachedFor = kConnectPatience * 3;
/// By then the client has asked again, and would get two sessions.
constexpr Duration kQueuedFor = seconds(1);
/// A client still waits when it is rejected for an outside authenticator's silence.
constexpr Duration kOutsidePatience = seconds(3);
/// While others wait for a place, a client has only so long to answer its challenge.
constexpr Duration kChallengeHoldsFor = milliseconds(250);
/// Its stream has only so long to connect.
constexpr Duration kUnreachedHoldsFor = milliseconds(500);
/// A source with so many open requests floods. Its next ones get to the outside authenticator only while that
/// has fewer questions than this, since others wait behind them there.
constexpr std::size_t kFloodRank = 16;
constexpr std::size_t kQueuedCredentialsMax = 4096;
constexpr std::int32_t kMajorShift = 16;
/// The first step between two ids has up to 39 bits. It has 32 after 160 million sessions.
constexpr int kSessionStepShift = 24;
constexpr std::size_t kPrincipalMax = 4096;
constexpr std::size_t kChannelMax = 4096;
/// Replicas and operators share so many sessions beyond `max-sessions`.
constexpr std::size_t kReservedSessions = 64;

/// A tenant's logged channel never has the alias.
std::size_t reserve_for(std::string_view response_channel) {
    return config::has_alias(response_channel, config::kServiceAlias) && !FULMAR_PLANTED(kNoReserve)
               ? kReservedSessions
               : 0;
}

template <class Bytes>
std::vector<std::byte> copy(const Bytes& bytes) {
    const auto* begin = reinterpret_cast<const std::byte*>(bytes.data());
    return {begin, begin + bytes.size()};
}

}  // namespace

std::string ingress_endpoints(const MemberOptions& options) {
    std::string text;
    for (const MemberAddress& member : options.members) {
        text += (text.empty() ? "" : ",") + std::to_string(member.id) + "=" + member.ingress;
    }
    return text;
}

void ClientConnects::on_request(const sbe::Decoder<SessionConnectRequest>& request, std::int64_t source,
    const LinkPeer* peer, Instant now) {
    take_queued(now);
    const auto is_same_source = [source](const auto& each) { return each->source == source; };
    const auto rank =
        std::min(kFloodRank, static_cast<std::size_t>(std::ranges::count_if(pending_, is_same_source) +
                                                      std::ranges::count_if(queued_, is_same_source)));
    if (!has_place(rank) && (queued_.size() >= kQueuedMax + (rank == 0 ? kReservedPlaces : 0) ||
                                request.data<"encodedCredentials">().size() > kQueuedCredentialsMax)) {
        return note_dropped();
    }
    // One tenant must not take all places.
    const auto is_same_peers = [peer](const auto& each) { return each->owner == peer->name; };
    if (is_tenant(peer) && std::cmp_greater_equal(std::ranges::count_if(pending_, is_same_peers) +
                                                      std::ranges::count_if(queued_, is_same_peers),
                               kTenantSessionsMax)) {
        return;
    }
    const auto channel = logged_channel(request.data<"responseChannel">(), peer, outside_ != nullptr);
    if (!channel && peer != nullptr && options_.on_error) {
        options_.on_error({ErrorCode::kInvalidChannel,
            "refused a session to " + peer->name +
                ": its response channel does not lead to its driver; give it aeron:udp?endpoint=HOST:PORT"});
    }
    if (!channel || channel->size() > kChannelMax) {
        return;
    }
    auto pending = std::make_unique<Pending>();
    pending->correlation_id = request.get<"correlationId">();
    pending->response_stream_id = request.get<"responseStreamId">();
    pending->version = request.get<"version">().value_or(0);
    pending->response_channel = *channel;
    pending->owner = peer_name(peer);
    pending->role_refusal = has_right(peer, Right::kSession) ? "" : explain_role(*peer, Right::kSession);
    if (is_tenant(peer)) {
        pending->is_tenant = true;
        pending->role_refusal = check_tenant_channel(request.data<"responseChannel">());
    }
    pending->credentials = copy(request.data<"encodedCredentials">());
    pending->deadline = now + kConnectPatience;
    pending->source = source;
    pending->rank = rank;
    queued_.insert(std::ranges::upper_bound(queued_, rank, {}, &Pending::rank), std::move(pending));
    take_queued(now);
}

bool ClientConnects::has_place(std::size_t rank) const {
    const std::size_t reserve = rank == 0 ? kReservedPlaces : rank < kFloodRank ? kReservedPlaces / 2 : 0;
    return pending_.size() < kPendingMax + reserve;
}

void ClientConnects::note_dropped() {
    if (outside_ != nullptr) {
        outside_->on_dropped();
    }
}

void ClientConnects::take_queued(Instant now) {
    for (; !queued_.empty(); queued_.pop_front()) {
        Pending& next = *queued_.front();
        if (now > next.deadline - kConnectPatience + kQueuedFor) {
            note_dropped();
            continue;
        }
        if (!has_place(next.rank)) {
            return;
        }
        next.egress =
            streams_.open(session_way(options_, next.response_channel).channel, next.response_stream_id);
        pending_.push_back(std::move(queued_.front()));
    }
}

void ClientConnects::on_challenge_response(
    const sbe::Decoder<ChallengeResponse>& response, const LinkPeer* peer, Instant now) {
    const std::int64_t id = response.get<"clusterSessionId">();
    for (const auto& pending : pending_) {
        if (pending->state == State::kChallenged && pending->authentication_id == id &&
            pending->owner == peer_name(peer)) {
            pending->correlation_id = response.get<"correlationId">();
            pending->credentials = copy(response.data<"encodedCredentials">());
            authenticate(*pending, now);
            return;
        }
    }
}

void ClientConnects::on_leadership() {
    for (const auto& pending : pending_) {
        // It is sent to the new leader and asks anew; a session that was opened for nothing times out.
        if (pending->state != State::kAnswered) {
            pending->state = State::kNew;
            pending->session_id = -1;
        }
    }
    next_session_id_ = 1;
}

std::string ClientConnects::tenant_refusal(const Pending& pending) const {
    if (!pending.is_tenant) {
        return {};
    }
    const auto opening = std::ranges::count_if(pending_, [&pending](const auto& each) {
        return each->owner == pending.owner && each->state != State::kNew && each->state != State::kAnswered;
    });
    return check_tenant_(pending.owner, static_cast<std::size_t>(opening));
}

void ClientConnects::authenticate(Pending& pending, Instant now) {
    FULMAR_SIM_ASSERT(pending.state == State::kNew || pending.state == State::kChallenged,
        "only an undecided request is authenticated");
    using Kind = archive::Authenticator::Decision::Kind;
    pending.was_challenged = pending.state == State::kChallenged;
    pending.asked_at = now;
    if (outside_ != nullptr) {
        pending.authentication_id = pending.was_challenged ? pending.authentication_id : outside_->next_id();
        pending.state = State::kToAsk;
        return;
    }
    if (options_.authenticator == nullptr) {
        pending.state = State::kAuthenticated;
        return;
    }
    pending.authentication_id = pending.was_challenged ? pending.authentication_id : --authentications_;
    auto decision = pending.was_challenged ? options_.authenticator->on_challenge_response(
                                                 pending.authentication_id, pending.credentials, now)
                                           : options_.authenticator->on_connect(
                                                 pending.authentication_id, pending.credentials, now);
    if (decision.kind == Kind::kChallenge && pending.was_challenged) {
        decision.kind = Kind::kReject;
    }
    if (decision.kind != Kind::kChallenge) {
        options_.authenticator->on_end(pending.authentication_id);
    }
    obey(pending, std::move(decision));
}

/// Returns whether the request has moved on.
bool ClientConnects::await_outside(Pending& pending, Instant now) {
    const State before = pending.state;
    if (auto decision = before == State::kAsked ? outside_->take(pending.authentication_id) : std::nullopt) {
        pending.asked_at = now;
        obey(pending, *std::move(decision));
    } else if (now - pending.asked_at >= kOutsidePatience) {
        outside_->on_unanswered();
        answer(pending, {log_.term(), options_.id, true}, EventCode::kAuthenticationRejected,
            "the cluster's authenticator has not answered in time: try again");
    } else if (before == State::kToAsk && (pending.rank < kFloodRank || asked_ < kFloodRank) &&
               outside_->ask(pending.authentication_id, pending.was_challenged, pending.credentials)) {
        pending.state = State::kAsked;
        ++asked_;
    }
    return pending.state != before;
}

void ClientConnects::obey(Pending& pending, archive::Authenticator::Decision decision) {
    using Kind = archive::Authenticator::Decision::Kind;
    if (decision.kind == Kind::kChallenge) {
        pending.state = State::kChallenged;
        pending.egress->post<Challenge>([&](auto& challenge) {
            challenge.template set<"correlationId">(pending.correlation_id)
                .template set<"clusterSessionId">(pending.authentication_id);
            challenge.template data<"encodedChallenge">(decision.bytes);
        });
    } else if (decision.kind == Kind::kAccept && decision.bytes.size() <= kPrincipalMax) {
        pending.principal = std::move(decision.bytes);
        pending.state = State::kAuthenticated;
    } else {
        answer(pending, {log_.term(), options_.id, true}, EventCode::kAuthenticationRejected,
            pending.credentials.empty()
                ? "the credentials were not accepted, as there were none: give --credentials-file"
                : "the credentials were not accepted: compare the members' `credentials-file`");
    }
}

void ClientConnects::answer(
    Pending& pending, const Leadership& leadership, EventCode code, const std::string& detail) {
    FULMAR_SIM_ASSERT(pending.state != State::kAnswered, "a request is refused or redirected once");
    pending.egress->post<SessionEvent>([&](auto& event) {
        event.template set<"clusterSessionId">(-1)
            .template set<"correlationId">(pending.correlation_id)
            .template set<"leadershipTermId">(leadership.term)
            .template set<"leaderMemberId">(leadership.leader)
            .template set<"code">(code)
            .template set<"version">(kClientProtocolVersion);
        event.template data<"detail">(detail);
    });
    pending.state = State::kAnswered;
}

bool ClientConnects::refuse_if_full(Pending& pending, const Leadership& leadership) {
    const bool is_full = sessions_ >= options_.sessions_max + reserve_for(pending.response_channel);
    if (is_full) {
        answer(pending, leadership, EventCode::kError,
            std::string(session_detail::kSessionLimit) + std::to_string(options_.sessions_max) +
                "; close other clients, or raise `max-sessions` on the members");
    }
    return is_full;
}

/// On plain links only its id protects a session, so a stranger must not guess it. Ids must grow, and a step
/// that shrinks with the rest of their range never exhausts them.
SessionId ClientConnects::choose_id() const {
    if (options_.authenticator == nullptr || requires_sealing(options_)) {
        return next_session_id_;
    }
    const auto step_max = static_cast<std::uint64_t>(INT64_MAX - next_session_id_) >> kSessionStepShift;
    const MacKey::Code code = draws_.sign(std::as_bytes(std::span(&next_session_id_, 1)));
    return next_session_id_ +
           static_cast<SessionId>(base::load_le<std::uint64_t>(code.data(), 0) % (step_max + 1));
}

/// Into the log, from where take_opened has it.
bool ClientConnects::open(Pending& pending) {
    FULMAR_SIM_ASSERT(pending.state == State::kAuthenticated && pending.role_refusal.empty(),
        "only an accepted client gets a session");
    const SessionId id = choose_id();
    const bool was_taken = log_.append<SessionOpenEvent>([&](auto& event) {
        event.template set<"correlationId">(pending.correlation_id)
            .template set<"clusterSessionId">(id)
            .template set<"responseStreamId">(pending.response_stream_id);
        event.template data<"responseChannel">(pending.response_channel);
        event.template data<"encodedPrincipal">(pending.principal);
    });
    if (was_taken) {
        next_session_id_ = id + 1;
        ++sessions_;
        pending.session_id = id;
        pending.state = State::kLogged;
    }
    return was_taken;
}

int ClientConnects::advance(Pending& pending, Instant now, const Leadership& leadership) {
    if (!pending.egress->is_connected()) {
        pending.opened_at = pending.egress->is_opening() ? Instant::never() : earlier(pending.opened_at, now);
        // A client behind NAT asks twice, and only its second request gets an answer.
        if (now > pending.deadline && reached_at_ < pending.deadline - kConnectPatience) {
            first_unreached_ = now - last_unreached_ > kUnreachedFor ? now : earlier(first_unreached_, now);
            last_unreached_ = now;
        }
        return 0;
    }
    reached_at_ = now;
    first_unreached_ = Instant::never();
    if (!pending.role_refusal.empty() && pending.state == State::kNew) {
        answer(pending, leadership, EventCode::kError, pending.role_refusal);
        return 1;
    }
    if (!refusal_.empty() && pending.state == State::kNew) {
        const bool is_due = now >= pending.deadline - kConnectPatience + kTurnAwayAfter;
        if (is_due) {
            answer(pending, leadership, EventCode::kClosed, std::string(refusal_));
        }
        return is_due ? 1 : 0;
    }
    if (!leadership.is_ours) {
        if (leadership.leader == raft::kNobody || leadership.leader == options_.id ||
            pending.state == State::kAnswered) {
            return 0;
        }
        answer(pending, leadership, EventCode::kRedirect, ingress_endpoints(options_));
        return 1;
    }
    if (pending.state == State::kNew) {
        if (pending.version >> kMajorShift != kClientProtocolVersion >> kMajorShift) {
            answer(
                pending, leadership, EventCode::kError, "invalid client version: the major part must be 0");
        } else if (refuse_if_full(pending, leadership)) {
            return 1;
        } else if (const std::string refusal = tenant_refusal(pending); !refusal.empty()) {
            answer(pending, leadership, EventCode::kError, refusal);
        } else {
            authenticate(pending, now);
        }
        return 1;
    }
    if (pending.state == State::kToAsk || pending.state == State::kAsked) {
        return await_outside(pending, now) ? 1 : 0;
    }
    // Others may have taken the last places during its login.
    return pending.state == State::kAuthenticated && (refuse_if_full(pending, leadership) || open(pending))
               ? 1
               : 0;
}

int ClientConnects::poll(
    Instant now, const Leadership& leadership, std::size_t open_sessions, SessionId next_id) {
    take_queued(now);
    if (pending_.empty()) {
        return 0;
    }
    next_session_id_ = std::max(next_session_id_, next_id);
    sessions_ = open_sessions + static_cast<std::size_t>(std::count_if(pending_.begin(), pending_.end(),
                                    [](const auto& pending) { return pending->state == State::kLogged; }));
    asked_ = outside_ != nullptr ? outside_->backlog() : 0;
    int work = 0;
    for (const auto& pending : pending_) {
        work += pending->egress->poll() + advance(*pending, now, leadership);
    }
    std::erase_if(pending_, [now](const auto& pending) {
        const bool was_told = pending->state == State::kAnswered && pending->egress->is_clear();
        return pending->egress->is_broken() || now > pending->deadline || was_told;
    });
    make_room(now);
    return work;
}

/// An outside authenticator may challenge anybody, so strangers could hold all places. Fulmar's own clients
/// ask again until a place is free, but stock ones ask only once.
bool ClientConnects::is_stalled(const Pending& pending, Instant now) const {
    if (pending.egress->is_connected()) {
        return outside_ != nullptr && pending.state == State::kChallenged &&
               now - pending.asked_at > kChallengeHoldsFor;
    }
    return options_.make_external && pending.opened_at < now - kUnreachedHoldsFor;
}

/// A stalled request gives way to a queued one whose rank is not higher.
void ClientConnects::make_room(Instant now) {
    const auto dispensability = [&](const auto& each) { return is_stalled(*each, now) ? each->rank + 1 : 0; };
    for (take_queued(now); !queued_.empty(); take_queued(now)) {
        const auto victim = std::ranges::max_element(pending_, {}, dispensability);
        if (dispensability(*victim) <= queued_.front()->rank) {
            return;
        }
        pending_.erase(victim);
        note_dropped();
    }
}

bool ClientConnects::reaches_nobody(Instant now) const {
    // Requests that ran out together may be those of one machine that has just died.
    return first_unreached_ <= last_unreached_ - seconds(1) && now - last_unreached_ <= kUnreachedFor;
}

std::unique_ptr<Egress> ClientConnects::take_opened(SessionId session_id) {
    const auto found = std::find_if(pending_.begin(), pending_.end(), [session_id](const auto& pending) {
        return pending->state == State::kLogged && pending->session_id == session_id;
    });
    if (found == pending_.end()) {
        return nullptr;
    }
    auto egress = std::move((*found)->egress);
    pending_.erase(found);
    return egress;
}

}  // namespace fulmar::cluster
