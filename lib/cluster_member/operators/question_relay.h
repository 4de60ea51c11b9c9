/// Lets a follower answer an operator with its leader's view (ForLeader in cluster/view_schema.h).
///
/// The answer shares a stream with the consensus. So a follower has only one question on its way at a time,
/// and the leader leaves room in that stream.
/// threads: the member's thread.
/// bounds: kWaitingMax questions wait; more are refused.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "cluster/view_schema.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/operators/operator_answers.h"

namespace fulmar::cluster {

class QuestionRelay {
  public:
    /// Gives an answer to the operators of this member.
    using Tell = std::function<void(std::span<const std::byte> answer)>;

    /// The first three outlive this object.
    QuestionRelay(const raft::Node& node, ConsensusLinks& links, OperatorAnswers& answers, Tell tell)
        : node_(node), links_(links), answers_(answers), tell_(std::move(tell)) {}

    /// Takes a question of this member's operator. Returns false if this member leads, and so has to answer.
    [[nodiscard]] bool take(const OperatorQuestion& question);
    /// Takes a message of another member. Returns false unless it is a RelayedQuestion or an AnswerPiece.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);
    int poll(Instant now, OperatorHandler& handler);

  private:
    static constexpr std::size_t kWaitingMax = 32;

    /// A follower's question at its leader. The answer is sent in pieces.
    struct Relayed {
        OperatorQuestion question;
        std::vector<std::byte> answer{};
        std::size_t sent = 0;
        Instant deadline{};
    };

    int ask_leader(Instant now);
    void on_piece(const sbe::Decoder<AnswerPiece>& piece);
    int send_pieces(raft::MemberId to, Relayed& relayed);
    [[nodiscard]] std::span<const std::byte> refusal(const OperatorQuestion& question);

    const raft::Node& node_;
    ConsensusLinks& links_;
    OperatorAnswers& answers_;
    const Tell tell_;

    // As a follower. The first question is on its way while asked_ names a member.
    std::deque<OperatorQuestion> waiting_;
    raft::MemberId asked_ = raft::kNobody;
    Instant deadline_;
    std::vector<std::byte> answer_;

    std::map<raft::MemberId, Relayed> relayed_;
};

}  // namespace fulmar::cluster
