/// An operator's command as the leader has received it, through a member's directory or on a session.
/// threads: the member's thread.
#pragma once

#include <functional>
#include <string>

#include "cluster/command_record.h"
#include "fulmar/time.h"
#include "sequencer/leader/control/operator_types.h"

namespace fulmar::sequencer {

struct GivenCommand {
    ControlCommand command;
    std::string author;
    Duration timeout;
    /// Answers the operator. It is called at most once.
    std::function<void(const ControlOutcome&)> answer;

    /// Returns what the log records about the command (lib/decisions/0090).
    [[nodiscard]] cluster::CommandRecord record() const;
};

}  // namespace fulmar::sequencer
