/// Tells operators which snapshots count without a check (lib/decisions/0088). That is no trouble, because
/// released programs check none.
/// threads: the member's.
#pragma once

#include "sequencer/leader/status/switch_status.h"

namespace fulmar::sequencer {

[[nodiscard]] Result<std::span<const std::byte>> encode_unchecked(const Claims& claims,
    const SwitchHandler& switches, const cluster::OperatorQuestion& question, std::span<std::byte> buffer);

/// Answers ControlVerb::kPlanChecks for a hand-over to this version.
[[nodiscard]] Status plan_checks(const SwitchFacts& facts, std::uint32_t to);

}  // namespace fulmar::sequencer
