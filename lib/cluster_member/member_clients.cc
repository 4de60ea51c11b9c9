// What a member does for clients.
#include <algorithm>

#include "cluster_member/member.h"

namespace fulmar::cluster {

/// Clients are served by a leader that has applied all that came before its term, and the term's first event,
/// unless it differs from a quorum.
void Member::update_leadership() {
    const bool leads = node_.role() == raft::Role::kLeader && has_begun_term_ &&
                       state_.position() > order_.position && order_.kind == raft::Order::Kind::kLead &&
                       !comparison_.is_apart();
    const Leadership now{node_.term(), node_.leader(), leads};
    if (now.is_ours != leadership_.is_ours || now.term != leadership_.term) {
        if (now.is_ours) {
            health_.time().go_on_from(state_.time_ns(), now_);
            appender_.set_time(health_.time().at(now_));
            health_counters_.commit_times().forget();
            state_.forget_taken_timers();
            state_.set_role(ClusterRole::kLeader);
            sessions_.lead(now.term, state_.sessions(), now_);
        } else if (leadership_.is_ours) {
            state_.set_role(ClusterRole::kFollower);
            sessions_.clear();
            connects_.on_leadership();
            ingress_.reads().clear();
            due_timer_.reset();
        }
    }
    leadership_ = now;
}

/// A leader that differs from a quorum has one of them lead: the next one each time, as one may be silent.
void Member::hand_over() {
    if (!has_begun_term_ || !comparison_.is_apart() || node_.transfer_target() != raft::kNobody) {
        return;
    }
    std::vector<raft::MemberId> others;
    for (const raft::Member& member : node_.membership().members) {
        if (member.id != options_.id && links_.is_connected(member.id) &&
            comparison_.is_with_quorum(member.id)) {
            others.push_back(member.id);
        }
    }
    std::sort(others.begin(), others.end());
    const auto next = std::upper_bound(others.begin(), others.end(), successor_);
    if (!others.empty()) {
        successor_ = next == others.end() ? others.front() : *next;
        (void)node_.transfer(successor_);
    }
}

int Member::serve_clients() {
    appender_.set_time(health_.time().at(now_));
    appender_.hold(has_begun_term_ && node_.transfer_target() != raft::kNobody);
    if (order_.kind == raft::Order::Kind::kLead && !has_begun_term_) {
        begin_to_lead();
    }
    const bool has_led = leadership_.is_ours;
    update_leadership();
    if (!leadership_.is_ours && !has_led && !is_chore_turn_) {
        return 0;
    }
    int work = 0;
    if (options_.is_sequencer) {
        work += sequencer_.poll(now_, leadership_);
    }
    work += ingress_.poll(now_, leadership_, state_.is_suspended());
    if (leadership_.is_ours) {
        fire_timers();
        ask_reads();
        answer_reads();
        work += sessions_.poll(now_);
    }
    return work;
}

/// The chores for clients and for the leadership.
int Member::attend_clients() {
    hand_over();
    const int work = connects_.poll(now_, leadership_, state_.sessions().size(), state_.next_session_id());
    if (leadership_.is_ours) {
        renew_stream();
        membership_.poll();
        ask_for_snapshot();
    }
    return work;
}

/// A stream that waits for more followers than the members' quorum now has would stand still with fewer. The
/// next leader, which may be this one, begins another.
void Member::renew_stream() {
    const bool is_committed = node_.membership_position() <= node_.commit();
    if (is_committed && publisher_.followers_needed() > node_.membership().majority() - 1) {
        node_.step_down();
    }
}

void Member::fire_timers() {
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

void Member::ask_reads() {
    const auto& reads = ingress_.reads();
    if (reads.empty()) {
        return;
    }
    reads_asked_ = std::max(reads_asked_, reads.front().id - 1);  // those before were given up
    while (reads_asked_ < reads.back().id) {
        node_.read(++reads_asked_);
    }
}

namespace {

/// A longer reason for a failed query is cut.  units: bytes
constexpr std::size_t kReasonMax = 1024;

class AnswerBuffer final : public QueryAnswer {
  public:
    explicit AnswerBuffer(std::vector<std::byte>& bytes) : bytes_(bytes) {}
    void write(std::span<const std::byte> bytes) override {
        bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
    }

  private:
    std::vector<std::byte>& bytes_;
};

}  // namespace

/// Leaves the answer in answer_, or the reason why there is none. A query changes no state, so its failure
/// concerns its client alone.
ReplyCode Member::answer_query(std::span<const std::byte> question) {
    AnswerBuffer answer(answer_);
    const Status answered = state_.query(question, answer);
    if (answered) {
        return ReplyCode::kOk;
    }
    health_.on_failed_query(answered.error());
    answer_.clear();
    answer.write(std::as_bytes(std::span(std::string_view(answered.error().message).substr(0, kReasonMax))));
    return ReplyCode::kFailed;
}

/// In the order of their questions, as soon as the state is new enough.
void Member::answer_reads() {
    auto& reads = ingress_.reads();
    while (!reads.empty() && reads.front().is_answered &&
           (reads.front().position < 0 || state_.position() >= reads.front().position)) {
        const ClientRead& read = reads.front();
        answer_.clear();
        const ReplyCode code = read.position >= 0 ? answer_query(read.question) : ReplyCode::kNotLeader;
        sessions_.post<ReadReply>(
            read.session_id,
            [&](auto& reply) {
                reply.template set<"leadershipTermId">(leadership_.term)
                    .template set<"clusterSessionId">(read.session_id)
                    .template set<"correlationId">(read.correlation_id)
                    .template set<"position">(state_.position())
                    .template set<"code">(code);
            },
            answer_);
        reads.pop_front();
    }
}

// ---- from the replicated state: who does not lead says nothing

void Member::on_opened(const SessionTable::Session& session) {
    if (leadership_.is_ours) {
        sessions_.open(session, connects_.take_opened(session.opening.id), now_);
    }
}

void Member::on_closed(SessionId session, CloseReason why) {
    if (leadership_.is_ours) {
        sessions_.close(session, why);
    }
}

void Member::on_reply(SessionId id, std::uint64_t sequence, ReplyCode code, std::int64_t position,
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

void Member::on_message(SessionId id, std::span<const std::byte> bytes) {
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
