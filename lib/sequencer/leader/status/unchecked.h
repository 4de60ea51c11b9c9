/// Lists, for operators, the replicas that do not test their snapshots by loading them (lib/decisions/0088).
/// It also builds the warning that a planned hand-over could lose state unnoticed.
///
/// Such a replica is not reported as a trouble, because it has turned that test off.
/// threads: the member's thread.
#pragma once

#include <string>

#include "sequencer/leader/status/switch_status.h"

namespace fulmar::sequencer {

[[nodiscard]] Result<std::span<const std::byte>> encode_unchecked(const Claims& claims,
    const SwitchHandler& switches, const StatusQuestion& question, std::span<std::byte> buffer);

/// Returns why a hand-over to this version would not notice a loss of state, or an empty text.
[[nodiscard]] std::string why_unchecked(const SwitchFacts& facts, std::uint32_t to);

}  // namespace fulmar::sequencer
