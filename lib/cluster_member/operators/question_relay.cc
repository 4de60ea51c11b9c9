#include "cluster_member/operators/question_relay.h"

#include <algorithm>

namespace fulmar::cluster {
namespace {

/// It fits into a message between members.  units: bytes
constexpr std::size_t kAnswerPieceMax = 1024;
constexpr Duration kLeadersAnswerWithin = milliseconds(500);

}  // namespace

bool QuestionRelay::take(const OperatorQuestion& question) {
    if (node_.role() == raft::Role::kLeader) {
        return false;
    }
    if (waiting_.size() < kWaitingMax) {
        waiting_.push_back(question);
    } else {
        tell_(refusal(question));
    }
    return true;
}

bool QuestionRelay::on_message(const Direction& way, std::span<const std::byte> message) {
    if (const auto asked = sbe::Decoder<RelayedQuestion>::decode(message);
        asked && direction_of(*asked) == way && is_question(asked->get<"verb">())) {
        relayed_[way.from] = {asked->get<"verb">(), asked->get<"correlationId">(), asked->get<"memberId">()};
        return true;
    }
    const auto piece = sbe::Decoder<AnswerPiece>::decode(message);
    if (!piece || direction_of(*piece) != way) {
        return false;
    }
    if (way.from == asked_) {
        on_piece(*piece);
    }
    return true;
}

/// After a lost piece the others are ignored, and the question runs into its deadline.
void QuestionRelay::on_piece(const sbe::Decoder<AnswerPiece>& piece) {
    const std::span<const std::byte> bytes = piece.data<"bytes">();
    const std::size_t length = piece.get<"length">();
    if (piece.get<"correlationId">() != waiting_.front().correlation_id ||
        piece.get<"offset">() != answer_.size() || length > OperatorAnswers::kAnswerMax ||
        answer_.size() + bytes.size() > length) {
        return;
    }
    answer_.insert(answer_.end(), bytes.begin(), bytes.end());
    if (answer_.size() == length) {
        tell_(answer_);
        waiting_.pop_front();
        asked_ = raft::kNobody;
    }
}

int QuestionRelay::poll(Instant now, OperatorHandler& handler) {
    const int work = static_cast<int>(relayed_.size());
    for (const auto& [member, question] : relayed_) {
        const bool leads = node_.role() == raft::Role::kLeader;
        send_answer(member, question.correlation_id,
            leads ? answers_.status(handler, question, now) : refusal(question));
    }
    relayed_.clear();
    return work + (waiting_.empty() ? 0 : ask_leader(now));
}

int QuestionRelay::ask_leader(Instant now) {
    const raft::MemberId leader = present_leader(node_);
    const bool is_on_its_way = asked_ != raft::kNobody;
    if (is_on_its_way && asked_ == leader && now < deadline_) {
        return 0;
    }
    if (is_on_its_way || !links_.has_session(leader) || links_.protocol(leader) < ViewSchema::kProtocol) {
        for (const OperatorQuestion& question : std::exchange(waiting_, {})) {
            tell_(refusal(question));
        }
        asked_ = raft::kNobody;
        return 1;
    }
    asked_ = leader;
    deadline_ = now + kLeadersAnswerWithin;
    answer_.clear();
    links_.send<RelayedQuestion>(leader, [&question = waiting_.front()](auto& relayed) {
        relayed.template set<"correlationId">(question.correlation_id)
            .template set<"memberId">(question.argument)
            .template set<"verb">(question.verb);
    });
    return 1;
}

void QuestionRelay::send_answer(
    raft::MemberId to, std::int64_t correlation_id, std::span<const std::byte> answer) {
    for (std::size_t offset = 0; offset < answer.size(); offset += kAnswerPieceMax) {
        links_.send<AnswerPiece>(to, [&](auto& piece) {
            piece.template set<"correlationId">(correlation_id)
                .template set<"offset">(static_cast<std::uint32_t>(offset))
                .template set<"length">(static_cast<std::uint32_t>(answer.size()));
            piece.template data<"bytes">(
                answer.subspan(offset, std::min(kAnswerPieceMax, answer.size() - offset)));
        });
    }
}

std::span<const std::byte> QuestionRelay::refusal(const OperatorQuestion& question) {
    return answers_.outcome(question.correlation_id,
        {"this member gets no answer from a leader: `fulmar cluster status` shows what it knows itself",
            true});
}

}  // namespace fulmar::cluster
