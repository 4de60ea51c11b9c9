/// Encodes what a member reports to operators about the log that it keeps.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <span>

#include "fulmar/result.h"
#include "sequencer/leader/control/operator_types.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::sequencer {

/// Returns a RetentionAnswer with as many items as fit into `buffer`, beginning with number `question.first`.
[[nodiscard]] Result<std::span<const std::byte>> encode_retention(
    const RetentionView& view, const StatusQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
