/// Where operators' tools reach a member (cluster/operator_schema.h). Commands and questions come over shared
/// memory, and over the network.
/// threads: the member's.  errors: error(), which stays.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "client/requested.h"
#include "cluster_member/operators/operator_answers.h"
#include "cluster_member/operators/operator_commands.h"
#include "cluster_member/operators/operator_handler.h"
#include "cluster_member/operators/question_relay.h"
#include "cluster_member/operators/remote_status.h"
#include "fulmar/client.h"

namespace fulmar::cluster {

class OperatorDesk {
  public:
    using Parts = OperatorCommands::Parts;

    OperatorDesk(Client& client, const raft::Node& node, const Parts& parts);

    int poll(Instant now, OperatorHandler& handler);
    /// Takes a message of another member. Returns false if it is not about an operator's request.
    [[nodiscard]] bool on_message(const Direction& way, std::span<const std::byte> message) {
        return commands_.on_message(way, message) || questions_.on_message(way, message);
    }
    [[nodiscard]] bool is_open() const { return is_listening() && server_.is_open(); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_ ? error_ : server_.error(); }

  private:
    [[nodiscard]] bool is_listening() const { return requests_ != nullptr && answers_ != nullptr; }
    void check(const Status& status);
    void take(std::span<const std::byte> message, Instant now, OperatorHandler& handler);
    /// Returns false if the question still waits.
    bool answer_waiting(Instant now, OperatorHandler& handler);
    void send(std::span<const std::byte> answer);
    /// Returns false if the stream is full.
    [[nodiscard]] bool offer(std::span<const std::byte> answer);
    int send_unsent();

    client::Requested<Subscription> requests_;
    client::Requested<ExclusivePublication> answers_;
    std::optional<OperatorQuestion> waiting_;  // Later requests stay in their stream meanwhile.
    std::deque<std::vector<std::byte>> unsent_;
    OperatorAnswers encoder_;
    OperatorCommands commands_;
    QuestionRelay questions_;
    RemoteStatus server_;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
