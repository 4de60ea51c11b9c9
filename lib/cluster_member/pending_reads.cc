#include "cluster_member/pending_reads.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "cluster/end_schema.h"
#include "cluster_member/health/health_watch.h"

namespace fulmar::cluster {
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

void tell_end(VisitReply& visitor, const StateMachine& state, bool leads) {
    const auto fill = [&state](sbe::Encoder<EndConfirmed>& end) {
        end.set<"position">(state.position()).set<"term">(state.term());
    };
    leads ? visitor.answer(encode_visit<EndConfirmed>(fill, sbe::encoded_length<EndConfirmed>))
          : visitor.refuse(VisitFault::kNotLeader, "the leader has stepped down");
}

}  // namespace

void PendingReads::add(SessionId session, std::int64_t correlation_id, std::span<const std::byte> question) {
    FULMAR_SIM_ASSERT(!is_full(), "the caller refuses a read that finds no room");
    reads_.push_back({.id = ++last_id_,
        .session = session,
        .correlation_id = correlation_id,
        .question = {question.begin(), question.end()}});
}

void PendingReads::add(VisitReply visitor) {
    FULMAR_SIM_ASSERT(!is_full(), "the caller refuses a read that finds no room");
    reads_.push_back({.id = ++last_id_, .visitor = std::move(visitor)});
}

void PendingReads::ask(raft::Node& node, std::int64_t published) {
    if (reads_.empty()) {
        return;
    }
    FULMAR_SIM_ASSERT(reads_.back().id == last_id_ && last_id_ - reads_.front().id + 1 == reads_.size(),
        "the ids of waiting reads are consecutive");
    last_asked_ = std::max(last_asked_, reads_.front().id - 1);  // Earlier ones were cleared.
    while (last_asked_ < reads_.back().id) {
        node.read(++last_asked_, published);
    }
}

void PendingReads::on_confirmed(const raft::ReadAnswer& confirmation) {
    // The id of a cleared read wraps around to a large index.
    const std::uint64_t index = reads_.empty() ? 0 : confirmation.id - reads_.front().id;
    if (index < reads_.size()) {
        reads_[index].position = confirmation.position;
        reads_[index].is_confirmed = true;
    }
}

void PendingReads::answer(
    const StateMachine& state, raft::Term term, ClientSessions& sessions, HealthWatch& health) {
    while (!reads_.empty() && reads_.front().is_confirmed && state.position() >= reads_.front().position) {
        Pending& read = reads_.front();
        FULMAR_SIM_ASSERT(read.id <= last_asked_, "a read is answered only after the consensus was asked");
        if (read.visitor) {
            tell_end(*read.visitor, state, read.position >= 0);
            reads_.pop_front();
            continue;
        }
        answer_.clear();
        const ReplyCode code =
            read.position >= 0 ? query(state, read.question, health) : ReplyCode::kNotLeader;
        sessions.post<ReadReply>(
            read.session,
            [&](auto& reply) {
                reply.template set<"leadershipTermId">(term)
                    .template set<"clusterSessionId">(read.session)
                    .template set<"correlationId">(read.correlation_id)
                    .template set<"position">(state.position())
                    .template set<"code">(code);
            },
            answer_);
        reads_.pop_front();
    }
}

/// Leaves the answer in answer_, or the reason why there is none. A query changes no state, so its failure
/// concerns its client alone.
ReplyCode PendingReads::query(
    const StateMachine& state, std::span<const std::byte> question, HealthWatch& health) {
    AnswerBuffer buffer(answer_);
    const Status answered = state.query(question, buffer);
    if (answered) {
        return ReplyCode::kOk;
    }
    health.on_failed_query(answered.error());
    answer_.clear();
    buffer.write(std::as_bytes(std::span(std::string_view(answered.error().message).substr(0, kReasonMax))));
    return ReplyCode::kFailed;
}

}  // namespace fulmar::cluster
