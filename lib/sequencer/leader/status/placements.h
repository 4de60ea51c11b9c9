/// Encodes the answer that tells operators how each gateway and replica runs: its kind of port, its core, and
/// whether it spins (layout/placement.h).
/// threads: the member's thread.
#pragma once

#include "sequencer/leader/control/operator_types.h"
#include "sequencer/leader/status/status.h"

namespace fulmar::sequencer {

[[nodiscard]] Result<std::span<const std::byte>> encode_placements(
    const Leader& leader, const StatusQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
