/// Operators' commands to a sequencer that go into its log. They come by a session, which says who asks.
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

struct ControlContext {
    const cluster::MemberOptions& options;
    cluster::ClientSessions& sessions;
    Leader& sequencer;
    Instant now;
};

/// A ControlRequest, which is answered. kAbort: the log takes nothing now; it comes again.
[[nodiscard]] ControlledAction obey(std::span<const std::byte> message, const ControlContext& context);
/// refusal: why it is not done; empty: it is.
void answer_operator(cluster::ClientSessions& sessions, cluster::SessionId session,
    std::int64_t correlation_id, std::string_view refusal);

}  // namespace fulmar::sequencer
