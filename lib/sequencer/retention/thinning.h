/// Chooses the snapshots of an application that the members need not keep.
///
/// The last two of each version stay while their log is there. A few older ones stay too, spread over
/// the kept log, so that an operator can go back when a fault has spoiled the newer ones. A lost one
/// goes when a later one is held.
/// threads: pure functions.
#pragma once

#include <cstddef>

#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

inline constexpr std::size_t kOlderSnapshotsMax = 3;
/// Beyond this many, an application loses its oldest snapshot, whatever its version.
inline constexpr std::size_t kApplicationSnapshotsMax = 32;

/// Returns the next snapshot to drop, or null.
[[nodiscard]] const KeptSnapshot* next_to_drop(
    const RetentionInputs& inputs, const ClaimedApplication& application);
/// For an operator who wants the log back: returns a snapshot of the version in use that lies before its
/// start, or null. The start from before an accepted divergence stays.
[[nodiscard]] const KeptSnapshot* next_replaced(
    const RetentionInputs& inputs, const ClaimedApplication& application);

}  // namespace fulmar::sequencer
