/// Carries out the commands of operators who use a member's directory (cluster_member/operator_commands.h).
/// Commands that arrive on a session are in control_requests.h.
/// threads: the member's.  bounds: kHaltsMax halts wait; more are refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster_member/layer.h"
#include "raft/types.h"

namespace fulmar::sequencer {

class Leader;

class OperatorCommands {
  public:
    /// Both outlive this object.
    OperatorCommands(const cluster::LayerPorts& member, Leader& leader) : member_(member), leader_(leader) {}

    /// Only on the leader. `done` is called when the log shows the result, or with a refusal.
    void obey(std::span<const std::byte> command, Instant now, cluster::Layer::CommandDone done);
    void poll(Instant now) {
        std::erase_if(halts_, [&](Halt& halt) { return advance(halt, now); });
    }

  private:
    static constexpr std::size_t kHaltsMax = 64;

    struct Halt {
        cluster::Layer::CommandDone done;
        std::string name;
        raft::Term term = 0;
        Instant deadline;
        std::optional<std::int64_t> logged_until{};  ///< The halt is complete when this much is applied.
    };

    /// Returns whether the operator has been answered.
    [[nodiscard]] bool advance(Halt& halt, Instant now);

    const cluster::LayerPorts& member_;
    Leader& leader_;
    std::vector<Halt> halts_;
};

}  // namespace fulmar::sequencer
