/// Encodes the answer that tells operators the latency of each application that answers.
/// threads: the member's thread.
#pragma once

#include "sequencer/leader/control/operator_types.h"
#include "sequencer/leader/status/status.h"

namespace fulmar::sequencer {

[[nodiscard]] Result<std::span<const std::byte>> encode_latency(
    const Leader& leader, Instant now, const StatusQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
