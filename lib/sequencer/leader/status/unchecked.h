/// Tells operators which snapshots count without a check (lib/decisions/0088). That is no trouble, because
/// released programs check none.
/// threads: the member's.
#pragma once

#include <string>

#include "sequencer/leader/status/switch_status.h"

namespace fulmar::sequencer {

[[nodiscard]] Result<std::span<const std::byte>> encode_unchecked(const Claims& claims,
    const SwitchHandler& switches, const StatusQuestion& question, std::span<std::byte> buffer);

/// Returns why a hand-over to this version would not notice a loss of state, or an empty text.
[[nodiscard]] std::string why_unchecked(const SwitchFacts& facts, std::uint32_t to);

}  // namespace fulmar::sequencer
