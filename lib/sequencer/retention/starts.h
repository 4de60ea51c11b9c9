/// Finds the log position from which each version of an application would restart (order/rebuild.h). It also
/// picks the one version that must always be able to restart, so that the members never purge its log.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "sequencer/order/rebuild.h"
#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

/// The positions of a version's last two snapshots whose log this member has. Lost ones do not count.
struct LastSnapshots {
    std::optional<std::int64_t> newest;
    std::optional<std::int64_t> older;
};
[[nodiscard]] LastSnapshots last_snapshots(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version);

/// Returns the position from which a starting replica of this version reads. The result lies before the log's
/// beginning if the replica cannot start. A snapshot of a later version is the last resort, because the
/// application may be unable to load it.
[[nodiscard]] std::int64_t start_of(
    const RetentionInputs& inputs, const ClaimedApplication& application, std::uint32_t version);

/// Returns the version that must always be able to start, or nothing if the application is not required. An
/// application is required once it has written, unless it has no snapshots and its log is gone. The version
/// is the lowest that writes now, or else the one that has written last.
[[nodiscard]] std::optional<std::uint32_t> required_version(
    const RetentionInputs& inputs, const ClaimedApplication& application);

/// Whether an old replica's snapshot is from after the last retirement of its name.
[[nodiscard]] bool is_unretired(
    const Claims& claims, const SourceState& source, const ReplicaSnapshot& snapshot);

}  // namespace fulmar::sequencer
