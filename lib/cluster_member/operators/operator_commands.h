/// Carries out operators' commands. They arrive through a member's directory, or from an admin who has logged
/// in over the network.
///
/// A follower forwards a command to its leader, and returns the leader's answer. It stores nothing about the
/// command, because the operator's tool asks again when the leader changes (lib/decisions/0101).
/// threads: the member's thread.
/// bounds: kWaitingMax commands wait; more are refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "cluster_member/client_connects.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/operators/operator_answers.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class OperatorCommands {
  public:
    /// The parts of the member that commands need. All outlive this object.
    struct Parts {
        const MemberOptions& options;
        ConsensusLinks& links;
        const Leadership& leadership;
        LogAppender& log;
        Layer* layer;  ///< or null
    };
    /// Answers an operator of this member.
    using Tell = std::function<void(std::int64_t correlation_id, const CommandOutcome&)>;

    OperatorCommands(const Parts& parts, Tell tell) : parts_(parts), tell_(std::move(tell)) {}
    OperatorCommands(const OperatorCommands&) = delete;
    OperatorCommands& operator=(const OperatorCommands&) = delete;

    /// Takes an OperatorRequest, or a command for the layer, from an operator of this member.
    void take(std::span<const std::byte> command, Instant now, OperatorHandler& handler) {
        take(parts_.options.id, command, now, handler);
    }
    /// Takes a message of another member. Returns false if it is not one of relay_schema.h.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message);
    int poll(Instant now, OperatorHandler& handler);

  private:
    static constexpr std::size_t kWaitingMax = 64;

    struct Asker {
        raft::MemberId member = raft::kNobody;  ///< whom the operator has given the command
        std::int64_t correlation_id = 0;
    };
    struct Relayed {
        raft::MemberId from = raft::kNobody;
        std::vector<std::byte> command;
    };

    void take(raft::MemberId from, std::span<const std::byte> command, Instant now, OperatorHandler& handler);
    /// `rest` follows the request in its command.
    void execute(const Asker& asker, const sbe::Decoder<OperatorRequest>& request,
        std::span<const std::byte> rest, OperatorHandler& handler);
    /// Passes a command on to the leader, or tells the operator why it cannot.
    void pass_on(const Asker& asker, std::span<const std::byte> command);
    void answer(const Asker& asker, const CommandOutcome& outcome);

    const Parts parts_;
    const Tell tell_;
    std::vector<Relayed> relayed_;  // They wait for the member's chores.
};

}  // namespace fulmar::cluster
