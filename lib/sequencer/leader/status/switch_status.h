/// Encodes the answer that tells operators each application's active version, and its recent switches and
/// skips.
/// threads: the member's thread.
#pragma once

#include "sequencer/leader/control/operator_types.h"
#include "sequencer/leader/control/switch_handler.h"

namespace fulmar::sequencer {

/// Returns a VersionsAnswer with as many applications as fit into `buffer`.
[[nodiscard]] Result<std::span<const std::byte>> encode_versions(const Claims& claims,
    const SwitchHandler& switches, const StatusQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
