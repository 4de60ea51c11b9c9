/// Operators' commands that go into a sequencer's log. They arrive on a session, which identifies the
/// operator.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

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

/// Returns what the request asks for, with its session's login as the author. That session is open.
[[nodiscard]] ReplicaInstructions::Step step_of(
    const sbe::Decoder<ControlRequest>& request, cluster::ClientSessions& sessions);
/// Carries out a ControlRequest and answers it. kAbort means that it must be tried again later.
[[nodiscard]] ControlledAction execute(std::span<const std::byte> message, const ControlContext& context);
/// refusal: why the command failed. It is empty if the command succeeded.
void answer_operator(cluster::ClientSessions& sessions, cluster::SessionId session,
    std::int64_t correlation_id, std::string_view refusal);

}  // namespace fulmar::sequencer
