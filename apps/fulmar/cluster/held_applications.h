/// Checks the applications' snapshots in a member's directory against the list that its log has of them.
/// threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/fulmar/cluster/survivor.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::cli {

struct HeldSnapshot {
    enum class State : std::uint8_t { kSound, kMissing, kDamaged };

    sequencer::KeptSnapshot listed;
    State state = State::kSound;
};

struct HeldApplication {
    std::string name;
    std::vector<HeldSnapshot> snapshots{};
    /// The log lists snapshots of it, but it cannot be rebuilt from this directory.
    bool is_lost = false;
    std::uint32_t active_version = 0;
    bool is_required = false;
};

/// Returns nothing for a plain cluster, or for one at level 1.
/// errors: the member's log or its newest snapshot cannot be read.
[[nodiscard]] Result<std::vector<HeldApplication>> examine_applications(
    const std::string& dir, const Survivor& survivor);

/// Returns the last position at which the directory has a start for each required application, if there is
/// one.
/// errors: the same.
[[nodiscard]] Result<std::optional<std::int64_t>> usable_end(
    const std::string& dir, const Survivor& survivor);

/// Returns the last index and time of the member's log. The index is 0 in a plain cluster.  errors: the same.
[[nodiscard]] Result<sequencer::Place> end_of_order(const std::string& dir, const Survivor& survivor);

}  // namespace fulmar::cli
