/// Ranks the snapshots that a starting replica could load, from its own folder and from the members.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sequencer/client/replica/registration.h"

namespace fulmar::sequencer {

struct SnapshotCandidate {
    /// For a file in the folder, only the fields of its SnapshotHead are set. In format version 1, only the
    /// place is set.
    KeptSnapshot snapshot{};
    std::string file{};  ///< the file's name in the folder; empty for a snapshot on the members
    bool has_head = true;

    bool operator==(const SnapshotCandidate&) const = default;
};

/// Explains why a file in the folder may not be used under the application's registration. It is empty if the
/// file may be used.
[[nodiscard]] std::string why_outdated(const SnapshotCandidate& file, const Registration& registration);

/// The same for a quick-start snapshot, which has more conditions. `build` is FollowerOptions::build.
[[nodiscard]] std::string why_no_quick_start(
    const SnapshotCandidate& file, const Registration& registration, std::string_view build);

/// Returns the end of a file's name that tells applications apart in a folder, or builds in one for quick
/// starts. Their names may not fit into a file's name.
[[nodiscard]] std::string suffix_for(std::string_view owner);

/// Sorts the best candidate to the front. Snapshots of the replica's own version come first, then those of
/// older versions, then those of newer ones. Within each of these the newest comes first, and a file before
/// the members' copy. A file that is older than all of the members' snapshots comes last, because the log
/// after it may be gone.
void sort_candidates(std::span<SnapshotCandidate> candidates, std::uint32_t version);

}  // namespace fulmar::sequencer
