#include "cluster_member/client_sessions.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/plant.h"
#include "cluster/session_details.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kCheckInterval = milliseconds(10);
/// Bounds the time of one check. Each of 10,000 sessions has its turn in less than a second.
constexpr std::size_t kSessionsPerCheck = 128;
/// A check that is so late shows that the member stood still.
constexpr Duration kStandstill = milliseconds(200);
/// A client speaks each second. A new leader waits at least this long for each one.
constexpr Duration kSilentAfter = seconds(2);
constexpr Duration kAssureHeldInterval = milliseconds(100);
/// Thousands of held clients hear it less often, or that would take all of the leader's time.
constexpr Duration kAssureIntervalPerSession = microseconds(250);
constexpr Duration kAssureHeldIntervalMax = milliseconds(750);
/// Each spare stream takes a buffer here and one at its client, and most silences end without an election.
constexpr std::size_t kSpareStreamsMax = 64;
/// A new leader asks its driver for so many streams at a time. A client that asks for the leader therefore
/// waits behind these, and not behind thousands of idle clients.
constexpr std::size_t kOpeningStreamsMax = 64;
/// So many more may skip their turn. All clients may ask at once, and each one repeats its question.
constexpr std::size_t kHurriedStreamsMax = 64;
/// All closed sessions with stalled streams may keep so many bytes. Time alone is no reason to drop them,
/// because a slow reader's window moves only in large steps.
constexpr std::size_t kStalledBytesMax = 4 * Egress::kHeldMax;
/// A change of leader rarely interrupts more closes, and each one costs the new leader a stream.
constexpr std::size_t kClosedMax = 8;
/// A member remembers so many ended sessions. The client of an older one waits for its own timeout.
constexpr std::size_t kRememberedMax = 1024;
/// By then a client has given its session up.
constexpr Duration kClosedKeptFor = seconds(30);
constexpr std::string_view kSlowClient =
    "16 MiB of answers waited for the client: let it ask for less at once, or read faster";

std::string_view to_text(CloseReason why) {
    switch (why) {
        case CloseReason::kClientAction: return "CLIENT_ACTION";
        case CloseReason::kServiceAction: return "SERVICE_ACTION";
        case CloseReason::kTimeout: return session_detail::kTimeout;
    }
    return "";
}

/// The client's driver would take a second stream with a fixed session id for the leader's.
bool takes_second_stream(const SessionTable::Opening& opening) {
    return !opening.response_channel.empty() &&
           opening.response_channel.find("session-id") == std::string::npos;
}

bool is_listed(const SessionTable& open, SessionId id) {
    const SessionTable::Session* session = open.find_from(id);
    return session != nullptr && session->opening.id == id;
}

}  // namespace

ClientSessions::Session& ClientSessions::add(
    const SessionTable::Opening& opening, std::unique_ptr<Egress> egress, Instant now) {
    const auto [place, is_new] = sessions_.insert_or_assign(opening.id, Session{});
    if (is_new) {
        checked_.push_back(opening.id);
        due_.reserve(checked_.capacity());
    }
    unopened_.erase(opening.id);
    Session& session = place->second;
    session.id = opening.id;
    session.egress = egress != nullptr ? std::move(egress) : stream_to(opening);
    session.correlation_id = opening.correlation_id;
    const SessionWay way = session_way(options_, opening.response_channel);
    session.is_outside = way.is_outside;
    if (!way.is_outside) {
        session.principal = opening.principal;
    }
    session.owner = way.owner;
    session.is_tenant = way.is_tenant;
    session.heard = now;
    return session;
}

std::unique_ptr<Egress> ClientSessions::stream_to(const SessionTable::Opening& opening) {
    if (auto spare = spare_.extract(opening.id)) {
        (void)spare.mapped()->poll();
        if (!spare.mapped()->is_broken()) {
            return std::move(spare.mapped());
        }
    }
    return streams_.open(session_way(options_, opening.response_channel).channel, opening.response_stream_id);
}

void ClientSessions::open_spare_streams(const SessionTable& open) {
    std::erase_if(spare_, [&open](const auto& spare) { return !is_listed(open, spare.first); });
    for (const SessionTable::Session* session = open.find_from(0);
         session != nullptr && spare_.size() < kSpareStreamsMax;
         session = open.find_from(session->opening.id + 1)) {
        const SessionTable::Opening& opening = session->opening;
        if (!spare_.contains(opening.id) && takes_second_stream(opening)) {
            spare_.emplace(opening.id, stream_to(opening));
        }
    }
}

void ClientSessions::prepare(const SessionTable& open, Instant now) {
    for (const SessionTable::Session* session = open.find_from(0); session != nullptr;
         session = open.find_from(session->opening.id + 1)) {
        const SessionTable::Opening& opening = session->opening;
        if (sessions_.contains(opening.id)) {
            continue;
        }
        if (spare_.contains(opening.id)) {
            add(opening, nullptr, now);
        } else {
            add(opening, std::make_unique<Egress>(), now);
            unopened_[opening.id] = {
                session_way(options_, opening.response_channel).channel, opening.response_stream_id};
        }
    }
    open_next_streams();
}

void ClientSessions::open_stream(SessionId id) {
    if (opening_.size() >= kOpeningStreamsMax + kHurriedStreamsMax) {
        return;
    }
    const auto unopened = unopened_.extract(id);
    if (Session* session = unopened ? find(id) : nullptr) {
        streams_.open(*session->egress, unopened.mapped().channel, unopened.mapped().stream_id);
        opening_.push_back(id);
        make_due(*session);
    }
}

void ClientSessions::open_next_streams() {
    std::erase_if(opening_, [this](SessionId id) {
        const Session* session = find(id);
        return session == nullptr || !session->egress->is_opening();
    });
    while (!unopened_.empty() && opening_.size() < kOpeningStreamsMax) {
        open_stream(unopened_.begin()->first);
    }
}

void ClientSessions::lead(raft::Term term, const SessionTable& open, Instant now) {
    FULMAR_SIM_ASSERT(term >= term_, "terms only grow");
    endpoints_ = ingress_endpoints(options_);
    term_ = term;
    std::erase_if(sessions_, [&open](const auto& prepared) { return !is_listed(open, prepared.first); });
    prepare(open, now);
    for (const SessionId id : checked_) {
        if (Session* session = find(id)) {
            session->heard = now;
            make_due(*session);
        }
    }
    const Duration counted_max = std::max(options_.session_timeout - kSilentAfter, Duration{});
    for (const Silence& told : std::exchange(told_silences_, {})) {
        if (Session* session = find(told.session); session != nullptr && !FULMAR_PLANTED(kSilenceForgotten)) {
            session->heard = now - std::min(told.length, counted_max);
        }
    }
    next_check_ = now;
}

std::vector<ClientSessions::Silence> ClientSessions::silences(Instant now) const {
    std::vector<Silence> found;
    now = earlier(now, next_check_);  // A pause of this member may not have been discounted yet.
    for (const auto& [id, session] : sessions_) {
        const Duration length = now - std::max(session.heard, session.held.value_or(session.heard));
        if (length >= kSilentAfter && !session.is_of_service) {
            found.push_back({id, length});
        }
    }
    return found;
}

void ClientSessions::open(const SessionTable::Session& session, std::unique_ptr<Egress> egress, Instant now) {
    const bool was_asked_here = egress != nullptr;
    Session& ours = add(session.opening, std::move(egress), now);
    make_due(ours);
    if (was_asked_here) {
        ours.is_told = true;
        tell_open(ours.id, ours);
    }
}

void ClientSessions::tell_open(SessionId id, Session& session) {
    session.egress->post<SessionEvent>(
        [&](auto& event) {
            event.template set<"clusterSessionId">(id)
                .template set<"correlationId">(session.correlation_id)
                .template set<"leadershipTermId">(term_)
                .template set<"leaderMemberId">(options_.id)
                .template set<"code">(EventCode::kOk)
                .template set<"version">(kClientProtocolVersion)
                .template set<"leaderHeartbeatTimeoutNs">(options_.announced_leader_timeout.ns);
            event.template data<"detail">(
                std::string(session_detail::kCommandMax) + std::to_string(log_.payload_max()));
        },
        make_notice_ ? make_notice_() : std::vector<std::byte>());
}

bool ClientSessions::admit_sealed(Session& session, const LinkPeer& peer, Right right) {
    if (!is_owner(options_, session.owner, peer)) {
        if (options_.on_error) {
            options_.on_error({ErrorCode::kGeneric,
                "refused a message of " + peer.name + ": its session belongs to " +
                    (session.owner.empty() ? "a program beside a member" : session.owner) +
                    "; find out why it uses that session, or add a `deny` line to the file `roles`"});
        }
        return false;
    }
    if (session.is_tenant != is_tenant(&peer)) [[unlikely]] {
        if (!session.is_ending) {
            end(session, CloseReason::kServiceAction,
                "the role of " + peer.name + " has changed since it opened this session: connect again");
        }
        return false;
    }
    const bool may = has_right(&peer, right);
    if (!may && !session.is_ending) {
        end(session, CloseReason::kServiceAction, explain_role(peer, right));
    }
    return may;
}

void ClientSessions::end_all(std::string_view detail) {
    for (const SessionId id : checked_) {
        if (Session* session = find(id); session != nullptr && !session->is_ending) {
            end(*session, CloseReason::kServiceAction, std::string(detail));
        }
    }
}

void ClientSessions::check_logins() {
    for (auto& [id, session] : sessions_) {
        session.is_login_checked = false;
    }
}

void ClientSessions::close(SessionId id, CloseReason why) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) {
        return;
    }
    // A client that has said goodbye since this one fell silent shows that the leader could be reached.
    parted_at_ = why == CloseReason::kClientAction ? next_check_ : parted_at_;
    has_last_timed_out_ = why == CloseReason::kTimeout && found->second.heard + kCheckInterval >= parted_at_;
    Egress& egress = *found->second.egress;
    if (egress.has_overflowed() && why == CloseReason::kServiceAction && found->second.detail.empty()) {
        found->second.detail = kSlowClient;
        if (options_.on_error) {
            options_.on_error({ErrorCode::kGeneric, "ended a session, because " + found->second.detail});
        }
    }
    const bool is_uninformed = why == CloseReason::kServiceAction && !found->second.is_told;
    if (is_uninformed) {
        open_stream(id);
    }
    const std::string_view detail = found->second.detail.empty() ? to_text(why) : found->second.detail;
    const bool tells = is_uninformed || (why != CloseReason::kClientAction && egress.is_connected());
    if (!closed_.empty() && closed_.back().opening.id == id) {
        closed_.back().detail = detail;
        closed_.back().is_owed = false;
        // A second event must not overtake a service's last answers.
        const Duration quiet = options_.session_timeout / (why == CloseReason::kServiceAction ? 1 : 10);
        closed_.back().quiet_until = tells ? next_check_ + quiet : Instant{};
    }
    if (tells) {
        dismiss(id, std::move(found->second.egress), detail);
    }
    sessions_.erase(found);
}

void ClientSessions::dismiss(SessionId id, std::unique_ptr<Egress> egress, std::string_view detail) {
    egress->post_last<SessionEvent>([&](auto& event) {
        event.template set<"clusterSessionId">(id)
            .template set<"correlationId">(-1)
            .template set<"leadershipTermId">(term_)
            .template set<"leaderMemberId">(options_.id)
            .template set<"code">(EventCode::kClosed)
            .template set<"version">(kClientProtocolVersion);
        event.template data<"detail">(detail);
    });
    const Instant deadline = next_check_ + options_.session_timeout;
    const Instant connects_until = egress->is_connected() ? Instant{} : deadline;
    leaving_.push_front({std::move(egress), deadline, connects_until, id});
}

void ClientSessions::note_closed(
    const SessionTable::Opening& opening, CloseReason why, std::int64_t time_ns) {
    // A sequencer's clients act on the detail of a service's close, which only the leader has.
    const bool is_of_service = why == CloseReason::kServiceAction;
    if (why == CloseReason::kClientAction || (is_of_service && options_.layer.reads_log) ||
        !takes_second_stream(opening)) {
        return;
    }
    closed_.push_back({opening, std::string(to_text(why)), time_ns, is_of_service});
    if (closed_.size() > kRememberedMax) {
        closed_.pop_front();
    }
}

void ClientSessions::tell_closed(std::int64_t time_ns) {
    std::size_t told = 0;
    for (Closed& each : std::views::reverse(closed_)) {
        if (std::exchange(each.is_owed, false) && time_ns - each.time_ns <= kClosedKeptFor.ns &&
            told++ < kClosedMax) {
            tell_end(each, next_check_);
        }
    }
}

ClientSessions::Closed* ClientSessions::find_closed(SessionId id) {
    const auto found = std::ranges::find(closed_, id, [](const Closed& each) { return each.opening.id; });
    return found != closed_.end() ? &*found : nullptr;
}

void ClientSessions::on_unknown(SessionId id, const LinkPeer* peer, Instant now) {
    Closed* const closed = find_closed(id);
    if (closed != nullptr && now >= closed->quiet_until &&
        (peer == nullptr ||
            is_owner(options_, session_way(options_, closed->opening.response_channel).owner, *peer))) {
        tell_end(*closed, now);
    }
}

void ClientSessions::tell_end(Closed& closed, Instant now) {
    closed.quiet_until = now + options_.session_timeout;  // So long the new stream tries to connect.
    dismiss(closed.opening.id, stream_to(closed.opening), closed.detail);
}

void ClientSessions::tell_leader(SessionId id, Session& session) {
    session.is_told = true;
    // A client whose connect was open when the last leader died hears nothing else.
    tell_open(id, session);
    session.egress->post<NewLeaderEvent>([&](auto& event) {
        event.template set<"leadershipTermId">(term_)
            .template set<"clusterSessionId">(id)
            .template set<"leaderMemberId">(options_.id);
        event.template data<"ingressEndpoints">(endpoints_);
    });
}

bool ClientSessions::attend(SessionId id, Session& session) {
    if (!session.is_told && session.egress->is_connected()) {
        tell_leader(id, session);
    }
    if (session.is_ending && !session.is_logged) {
        session.is_logged = log_.append<SessionCloseEvent>([&](auto& event) {
            event.template set<"clusterSessionId">(id).template set<"closeReason">(session.reason);
        });
    }
    const bool is_served = (session.is_told && session.egress->is_clear()) || unopened_.contains(id);
    return is_served && session.is_ending == session.is_logged;
}

bool ClientSessions::are_most_silent(Instant since) const {
    const auto silent = std::ranges::count_if(sessions_, [since](const auto& each) {
        return std::max(each.second.heard, each.second.held.value_or(Instant{})) < since;
    });
    return sessions_.empty() || 2 * silent > std::ssize(sessions_);
}

std::size_t ClientSessions::count_of(std::string_view owner) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(sessions_, [owner](const auto& each) { return each.second.owner == owner; }));
}

std::set<std::string> ClientSessions::tenants() const {
    std::set<std::string> names;
    for (const auto& [id, session] : sessions_) {
        if (session.is_tenant) {
            names.insert(session.owner);
        }
    }
    return names;
}

bool ClientSessions::reaches_any() const {
    return std::ranges::any_of(sessions_,
        [](const auto& each) { return !each.second.is_of_service && each.second.egress->is_connected(); });
}

bool ClientSessions::hold(Session& session, Instant now) const {
    session.held_in = images_ != nullptr ? images_->present() : -1;
    session.held = now;
    if (now - session.heard < kAssureHeldInterval || now < session.assure_at || !session.egress->is_clear()) {
        return false;
    }
    session.assure_at = now + std::clamp(kAssureIntervalPerSession * std::ssize(sessions_),
                                  kAssureHeldInterval, kAssureHeldIntervalMax);
    return true;
}

void ClientSessions::discount_pause(Duration pause, Instant now) {
    for (auto& [id, session] : sessions_) {
        session.heard = std::min(session.heard + pause, now);
    }
}

void ClientSessions::check(Session& session, Instant now) {
    if (now >= session.closes_at) {
        session.closes_at = Instant::never();
        session.is_logged = false;
        end(session, CloseReason::kTimeout);
    }
    if (session.is_ending) {
        return;
    }
    const bool has_login =
        options_.authenticator == nullptr || session.is_outside || !session.principal.empty();
    if (!has_login && !unopened_.contains(session.id) && !options_.authenticator->knows({})) {
        return shut_out(session, now);
    }
    const bool is_waiting =
        session.held && now - *session.held <= options_.session_timeout && session.egress->is_connected();
    if (now - session.heard > options_.session_timeout && !is_waiting) {
        end(session, CloseReason::kTimeout);
    } else if (session.egress->is_broken() || !session.egress->trouble().empty()) {
        end(session, CloseReason::kServiceAction, session.egress->trouble());
    } else if (!std::exchange(session.is_login_checked, true) && options_.authenticator != nullptr &&
               !session.principal.empty() && !options_.authenticator->knows(session.principal)) {
        end(session, CloseReason::kServiceAction,
            "its login is no longer in the `credentials-file` of member " + std::to_string(options_.id));
    }
}

/// The log closes it only later. By then a gateway has moved to a new session, and so is not declared gone.
void ClientSessions::shut_out(Session& session, Instant now) {
    dismiss(session.id, std::exchange(session.egress, std::make_unique<Egress>()),
        "the members now demand a login: connect again with one");
    session.is_ending = session.is_logged = session.is_told = true;
    session.closes_at = now + options_.session_timeout;
}

void ClientSessions::check(Instant now) {
    if (now - next_check_ > kStandstill) {
        discount_pause(now - next_check_, now);
    }
    next_check_ = now + kCheckInterval;
    FULMAR_SIM_ASSERT(unchecked_ <= checked_.size() && sessions_.size() <= checked_.size(),
        "each session has its turn to time out");
    unchecked_ = unchecked_ > 0 ? unchecked_ : checked_.size();
    for (std::size_t n = std::min(unchecked_, kSessionsPerCheck); n > 0; --n) {
        SessionId& id = checked_[--unchecked_];
        if (Session* session = find(id)) {
            check(*session, now);
        } else {
            id = checked_.back();
            checked_.pop_back();
        }
    }
    serve_leaving(now);
}

void ClientSessions::serve_leaving(Instant now) {
    std::size_t stalled_bytes = 0;
    for (Leaving& each : leaving_) {
        if (each.egress->poll() > 0) {
            each.deadline = now + options_.session_timeout;
            if (Closed* const closed = find_closed(each.id)) {
                closed->quiet_until = each.deadline;
            }
        } else if (now > each.deadline) {
            if (stalled_bytes + each.egress->waiting_bytes() > kStalledBytesMax) {
                each.egress->keep_only_last();
            }
            stalled_bytes += each.egress->waiting_bytes();
        }
    }
    std::erase_if(leaving_, [now](const Leaving& each) {
        const Egress& egress = *each.egress;
        return egress.is_clear() || egress.is_broken() ||
               (!egress.is_connected() && now > each.connects_until);
    });
}

int ClientSessions::work(Instant now) {
    FULMAR_SIM_ASSERT(term_ == log_.term(), "clients are told the term in which the leader appends");
    if (now >= next_check_) {
        check(now);
    }
    if (!unopened_.empty()) [[unlikely]] {
        open_next_streams();
    }
    bool is_busy = false;
    std::erase_if(due_, [&](SessionId id) {
        Session* session = find(id);
        if (session == nullptr) {
            return true;
        }
        is_busy = session->egress->poll() > 0 || is_busy || !session->egress->is_late(now);
        session->is_due = !attend(id, *session);
        return !session->is_due;
    });
    return is_busy ? 1 : 0;
}

}  // namespace fulmar::cluster
