/// Chooses which of an application's snapshots the members delete.
///
/// The last two snapshots of each version stay as long as the log after them is kept. A few older ones stay
/// too, spread over the kept log, so that an operator can go back when a fault has corrupted the newer ones.
/// A snapshot whose file no member has any more is dropped once the members hold a later one.
/// threads: pure functions.
#pragma once

#include <cstddef>

#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

inline constexpr std::size_t kOlderSnapshotsMax = 3;
/// The most snapshots of one application. Beyond that, the oldest is dropped, regardless of its version.
inline constexpr std::size_t kApplicationSnapshotsMax = 32;

/// Returns the next snapshot to drop, or null.
[[nodiscard]] const KeptSnapshot* next_to_drop(
    const RetentionInputs& inputs, const ClaimedApplication& application);
/// Returns a snapshot of the version in use that is older than that version's best start, or null. An
/// operator drops these to free log. The start from before an accepted divergence is kept.
[[nodiscard]] const KeptSnapshot* next_replaced(
    const RetentionInputs& inputs, const ClaimedApplication& application);

}  // namespace fulmar::sequencer
