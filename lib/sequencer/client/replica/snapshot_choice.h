/// Decides in which order a starting replica tries the snapshots of its folder and of the members.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sequencer/client/replica/registration.h"

namespace fulmar::sequencer {

struct SnapshotCandidate {
    /// Of a file in the folder, only the head is known. In format version 1 that is only the place.
    KeptSnapshot snapshot{};
    std::string file{};  ///< its name in the folder; empty if the members have it
    bool has_head = true;

    bool operator==(const SnapshotCandidate&) const = default;
};

/// Says why a file of the folder does not belong to the registered application. It is empty if it does.
[[nodiscard]] std::string why_outdated(const SnapshotCandidate& file, const Registration& registration);

/// Sorts the best candidate to the front. Snapshots of the replica's own version come first, then those of
/// older versions, then those of newer ones. Within each of these the newest comes first, and a file before
/// the members' copy. A file that is older than all of the members' snapshots comes last, because the log
/// after it may be gone.
void sort_candidates(std::span<SnapshotCandidate> candidates, std::uint32_t version);

}  // namespace fulmar::sequencer
