#include "cluster_member/client_service.h"

#include "base/plant.h"
#include "cluster/end_schema.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/tenants.h"

namespace fulmar::cluster {

ClientService::ClientService(const Parts& parts, const Secret& draw)
    : options_(parts.options),
      node_(parts.node),
      state_(parts.state),
      appender_(parts.appender),
      health_(parts.health),
      streams_(options_, parts.client),
      connects_(options_, streams_, appender_, draw),
      sessions_(options_, streams_, appender_),
      ingress_(options_, parts.client, connects_, sessions_, appender_, reads_) {
    connects_.set_tenant_check([this](const std::string& tenant, std::size_t opening) {
        return check_tenant_session(options_, tenant, sessions_.count_of(tenant) + opening);
    });
}

void ClientService::on_change(const Leadership& leadership, Instant now) {
    if (leadership.is_ours) {
        FULMAR_SIM_ASSERT(!leadership_.is_ours, "a leader stops serving before it serves in another term");
        FULMAR_SIM_ASSERT(leadership.leader == options_.id, "only the leader serves clients");
        health_.time().go_on_from(state_.time_ns(), now);
        appender_.set_time(health_.time().at(now));
        state_.forget_taken_timers();
        state_.set_role(ClusterRole::kLeader);
        sessions_.lead(leadership.term, state_.sessions(), now);
        sessions_.tell_closed(state_.time_ns());
    } else if (leadership_.is_ours) {
        state_.set_role(ClusterRole::kFollower);
        sessions_.clear();
        connects_.on_leadership();
        reads_.clear();
        due_timer_.reset();
    }
}

int ClientService::poll(Instant now, bool is_behind) {
    const int work = ingress_.poll(now, leadership_, is_behind || state_.is_suspended());
    if (!leadership_.is_ours) {
        return work;
    }
    fire_timers();
    if (!reads_.is_empty()) {
        reads_.ask(node_, appender_.end());
        reads_.answer(state_, leadership_.term, sessions_, health_);
    }
    return work + sessions_.poll(now);
}

/// A timer that the log has not taken waits for room in it, and that wakes the member.
Instant ClientService::next_due(Instant now) const {
    const auto timer_ns = leadership_.is_ours && !due_timer_ ? state_.next_timer_ns() : std::nullopt;
    return earlier(earlier(ingress_.next_due(now), sessions_.next_due(now)),
        timer_ns ? appender_.when(*timer_ns, now) : Instant::never());
}

bool ClientService::on_visit(Visit& visit) {
    if (!sbe::Decoder<ConfirmEnd>::decode(visit.request())) {
        return false;
    }
    if (health_.health().is_superseded) {
        visit.refuse(VisitFault::kNotLeader, kSupersededText);
    } else if (!leadership_.is_ours) {
        visit.refuse(VisitFault::kNotLeader, "member " + std::to_string(options_.id) + " does not lead");
    } else if (reads_.is_full()) {
        visit.refuse(VisitFault::kAgain, "too many queries wait at the leader");
    } else {
        reads_.add(visit.defer());
    }
    return true;
}

void ClientService::fire_timers() {
    for (;;) {
        due_timer_ = due_timer_ ? due_timer_ : state_.take_due_timer(appender_.time_ns());
        const bool was_logged = due_timer_ && appender_.append<TimerEvent>([this](auto& event) {
            event.template set<"correlationId">(*due_timer_);
        });
        if (!was_logged) {
            return;
        }
        due_timer_.reset();
    }
}

void ClientService::on_opened(const SessionTable::Session& session, Instant now) {
    if (leadership_.is_ours) {
        sessions_.open(session, connects_.take_opened(session.opening.id), now);
    }
}

void ClientService::on_closed(const SessionTable::Opening& session, CloseReason why) {
    sessions_.note_closed(session, why, state_.time_ns());
    if (leadership_.is_ours) {
        sessions_.close(session.id, why);
    }
}

void ClientService::on_reply(SessionId id, std::uint64_t sequence, ReplyCode code, std::int64_t position,
    std::span<const std::byte> bytes) {
    if (leadership_.is_ours) {
        sessions_.post<Reply>(
            id,
            [&](auto& reply) {
                reply.template set<"leadershipTermId">(leadership_.term)
                    .template set<"clusterSessionId">(id)
                    .template set<"timestamp">(state_.time_ns())
                    .template set<"sequence">(sequence)
                    .template set<"position">(position)
                    .template set<"code">(code);
            },
            bytes);
    }
}

void ClientService::on_message(SessionId id, std::span<const std::byte> bytes) {
    if (leadership_.is_ours) {
        sessions_.post<SessionMessageHeader>(
            id,
            [&](auto& header) {
                header.template set<"leadershipTermId">(leadership_.term)
                    .template set<"clusterSessionId">(id)
                    .template set<"timestamp">(in_unit(options_.time_unit, state_.time_ns()));
            },
            bytes);
    }
}

}  // namespace fulmar::cluster
