/// Carries out operators' commands to the sequencer, and answers each when the log shows its result.
///
/// Commands come from the member (cluster_member/operators/operator_commands.h), or from a client session
/// (control_requests.h). If a session's command is for replicas, it goes straight to replica_instructions.h.
/// threads: the member's thread.
/// bounds: kPendingMax commands wait; more are refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster_member/layer.h"
#include "raft/types.h"
#include "sequencer/leader/control/given_command.h"
#include "sequencer/leader/control/switch_handler.h"

namespace fulmar::sequencer {

class Leader;
class Retention;

class OperatorCommands {
  public:
    /// All four outlive this object.
    OperatorCommands(
        const cluster::LayerPorts& member, Leader& leader, Retention& retention, SwitchHandler& switches)
        : member_(member), leader_(leader), retention_(retention), switches_(switches) {}

    /// Only on the leader. `done` is called when the log shows the result, or with a refusal.
    void execute(std::span<const std::byte> command, raft::MemberId from, Instant now,
        cluster::Layer::CommandDone done);
    /// Takes a command that is no instruction to a replica.
    void log(GivenCommand given, Instant now);
    void poll(Instant now) {
        std::erase_if(pending_, [&](Pending& command) { return advance(command, now); });
    }

  private:
    static constexpr std::size_t kPendingMax = 64;

    struct Pending {
        GivenCommand given;
        raft::Term term = 0;
        Instant deadline;
        std::optional<std::int64_t> logged_until{};  ///< The command is complete when this much is applied.
        std::optional<SwitchHandler::Command> change{};
        cluster::CommandRecord record = given.record();
        std::string warning{};  ///< for the operator, although the command succeeds
    };

    /// Returns whether the operator has been answered.
    [[nodiscard]] bool advance(Pending& command, Instant now);
    /// Takes the command's next step, after its record. Returns nothing if the caller must try again later.
    [[nodiscard]] std::optional<Status> act(Pending& command);
    // These four append a command's entries. They return nothing if the caller must try again later.
    [[nodiscard]] std::optional<Status> append(Pending& command);
    [[nodiscard]] std::optional<Status> retire(const std::string& name, bool gives_up);
    [[nodiscard]] std::optional<Status> drop_snapshot(const ControlCommand& wanted);
    [[nodiscard]] std::optional<Status> limit(const ControlCommand& wanted, std::string& warning);

    const cluster::LayerPorts& member_;
    Leader& leader_;
    Retention& retention_;
    SwitchHandler& switches_;
    std::vector<Pending> pending_;
};

}  // namespace fulmar::sequencer
