/// Tells operators how the gateways and replicas are placed (layout/placement.h).
/// threads: the member's.
#pragma once

#include "sequencer/leader/control/operator_types.h"
#include "sequencer/leader/status/status.h"

namespace fulmar::sequencer {

[[nodiscard]] Result<std::span<const std::byte>> encode_placements(
    const Leader& leader, const StatusQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
