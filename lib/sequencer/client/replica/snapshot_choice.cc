#include "sequencer/client/replica/snapshot_choice.h"

#include <algorithm>
#include <tuple>

namespace fulmar::sequencer {

std::string why_outdated(const SnapshotCandidate& file, const Registration& registration) {
    if (registration.application == 0) {
        return "";
    }
    const KeptSnapshot& own = file.snapshot;
    // A snapshot without a head is of an application that has begun with the order.
    if (file.has_head ? own.application != registration.application : registration.first.index != 0) {
        return "it was taken before the application was retired or registered";
    }
    const bool is_kept = std::ranges::any_of(registration.kept, [&](const KeptSnapshot& each) {
        return each.place == own.place && each.version == own.version && each.state_hash == own.state_hash;
    });
    if (!is_kept && own.place.index <= registration.withdrawn_at) {
        return "an operator has withdrawn a snapshot since it was taken";
    }
    const auto covers_it = [&own](const Doubt& each) { return each.covers(own); };
    const bool has_other_start =
        !registration.kept.empty() || registration.first.position >= registration.log_begin;
    if (!is_kept && has_other_start && std::ranges::any_of(registration.doubts, covers_it)) {
        return "the replica that took it has differed from others since, so its state may be wrong";
    }
    return "";
}

void sort_candidates(std::span<SnapshotCandidate> candidates, std::uint32_t version) {
    std::uint64_t oldest_kept = UINT64_MAX;
    for (const SnapshotCandidate& each : candidates) {
        oldest_kept = each.file.empty() ? std::min(oldest_kept, each.snapshot.place.index) : oldest_kept;
    }
    std::ranges::stable_sort(candidates, {}, [&](const SnapshotCandidate& each) {
        const std::uint64_t index = each.snapshot.place.index;
        const std::uint32_t theirs = each.has_head ? each.snapshot.version : version;
        return std::tuple(oldest_kept != UINT64_MAX && index<oldest_kept, theirs> version, theirs != version,
            UINT64_MAX - index, each.file.empty());
    });
}

}  // namespace fulmar::sequencer
