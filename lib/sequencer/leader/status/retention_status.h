/// Encodes what a member reports to operators about the log that it keeps.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <span>

#include "cluster_member/layer.h"
#include "fulmar/result.h"
#include "sequencer/retention/retention_view.h"

namespace fulmar::sequencer {

/// Returns a RetentionAnswer with as many items as fit into `buffer`, beginning with number `question.first`.
[[nodiscard]] Result<std::span<const std::byte>> encode_retention(
    const RetentionView& view, const cluster::OperatorQuestion& question, std::span<std::byte> buffer);

}  // namespace fulmar::sequencer
