#include "cluster_member/operators/question_relay.h"

#include <algorithm>
#include <iterator>

namespace fulmar::cluster {
namespace {

/// It fits into a message between members.  units: bytes
constexpr std::size_t kAnswerPieceMax = 1024;
/// A piece waits while the stream has less room, since the consensus loses what does not fit.  units: bytes
constexpr std::int64_t kRoomForPieceMin = std::int64_t{8} * 1024;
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
        relayed_[way.from] = {
            {asked->get<"verb">(), asked->get<"correlationId">(), asked->get<"memberId">()}};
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
    int work = waiting_.empty() ? 0 : ask_leader(now);
    for (auto each = relayed_.begin(); each != relayed_.end();) {
        auto& [member, relayed] = *each;
        if (relayed.answer.empty()) {
            if (work > 0 ||
                !OperatorAnswers::prepare(handler, relayed.question.verb, relayed.question.argument)) {
                ++each;
                continue;
            }
            const auto answer = node_.role() == raft::Role::kLeader
                                    ? answers_.status(handler, relayed.question, now)
                                    : refusal(relayed.question);
            relayed.answer.assign(answer.begin(), answer.end());
            relayed.deadline = now + kLeadersAnswerWithin;
            return 1;  // A turn either makes an answer or sends some, which keeps it short.
        }
        work += send_pieces(member, relayed);
        const bool is_over = relayed.sent == relayed.answer.size() || now >= relayed.deadline;
        each = is_over ? relayed_.erase(each) : std::next(each);
    }
    return work;
}

int QuestionRelay::ask_leader(Instant now) {
    const raft::MemberId leader = present_leader(node_);
    const bool is_on_its_way = asked_ != raft::kNobody;
    if (is_on_its_way && asked_ == leader && now < deadline_) {
        return 0;
    }
    if (is_on_its_way || !links_.has_session(leader)) {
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

int QuestionRelay::send_pieces(raft::MemberId to, Relayed& relayed) {
    const std::span<const std::byte> answer = relayed.answer;
    int pieces = 0;
    for (; relayed.sent < answer.size() && links_.room(to) >= kRoomForPieceMin; ++pieces) {
        const auto bytes =
            answer.subspan(relayed.sent, std::min(kAnswerPieceMax, answer.size() - relayed.sent));
        links_.send<AnswerPiece>(to, [&](auto& piece) {
            piece.template set<"correlationId">(relayed.question.correlation_id)
                .template set<"offset">(static_cast<std::uint32_t>(relayed.sent))
                .template set<"length">(static_cast<std::uint32_t>(answer.size()));
            piece.template data<"bytes">(bytes);
        });
        relayed.sent += bytes.size();
    }
    return pieces;
}

std::span<const std::byte> QuestionRelay::refusal(const OperatorQuestion& question) {
    return answers_.outcome(question.correlation_id,
        {"this member gets no answer from a leader: `fulmar cluster status` shows what it knows itself",
            true});
}

}  // namespace fulmar::cluster
