/// Carries out the operators' commands that arrive on a client session, such as halting a source. The
/// session's login identifies the operator.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <span>

#include "cluster_member/client_sessions.h"
#include "cluster_member/options.h"
#include "fulmar/controlled_action.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {

class OperatorCommands;

struct ControlContext {
    const cluster::MemberOptions& options;
    cluster::ClientSessions& sessions;
    Leader& sequencer;
    Instant now;
    OperatorCommands* commands = nullptr;  ///< It retires names and withdraws snapshots.
    const LinkPeer* peer = nullptr;        ///< of the request
};

/// Carries out a ControlRequest and answers it. kAbort means that it must be tried again later.
[[nodiscard]] ControlledAction execute(std::span<const std::byte> message, const ControlContext& context);

}  // namespace fulmar::sequencer
