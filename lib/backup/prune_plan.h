/// Decides what `prune` removes: the oldest manifests and their files, up to a member's snapshot. What is
/// left can restore every application that could be restored before.
/// threads: pure functions.  units: lengths in bytes, times in ns since 1970.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backup/catalog.h"

namespace fulmar::backup {

/// With both limits, it removes what either asks for.
struct PruneLimits {
    /// Every place from this time on stays restorable.
    std::optional<std::int64_t> keep_from_ns{};
    /// It removes no more than is needed to stay within this length.
    std::optional<std::uint64_t> length_max{};
};

struct PrunePlan {
    std::optional<Pruning> pruning{};        ///< It is empty if nothing can be removed.
    std::vector<std::string> names{};        ///< of the files to remove; each comes before its manifest
    std::uint64_t length_left = 0;           ///< of the backup afterwards
    std::optional<Place> restorable_from{};  ///< afterwards
    /// The application that keeps it from the next cut that the limits ask for, or empty.
    std::string held_by{};
    /// The snapshots that take the place of what is removed: the members' at the cut, and each application's
    /// next usable ones.
    std::vector<FileEntry> bases{};
};

[[nodiscard]] PrunePlan plan_prune(const Catalog& catalog, const PruneLimits& limits);

}  // namespace fulmar::backup
