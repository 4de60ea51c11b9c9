/// Finds the places (*starts*) from which an application's state can be rebuilt, given the log and the
/// snapshots that a member or a backup holds (lib/decisions/0077).
///
/// All code that removes log, snapshots or members first calls find_starts(), to learn what must stay. The
/// status uses the same function.
/// threads: values and pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

/// What a member or a backup holds, or would hold after a removal.
struct Stock {
    std::int64_t log_begin = 0;
    std::int64_t log_end = INT64_MAX;
    /// Returns whether the stock holds one of the application's listed snapshots. If the function is empty,
    /// the stock holds them all.
    std::function<bool(const KeptSnapshot&)> holds{};
};

struct RebuildStart {
    Place place;
    /// The snapshot to load; without one, the application begins empty.
    std::optional<KeptSnapshot> snapshot{};

    /// Whether a replica of `version` can use this start. It may be unable to load the snapshot of a later
    /// version.
    [[nodiscard]] bool suits(std::uint32_t version) const {
        return !snapshot || snapshot->version <= version;
    }
};

/// Returns each place from which a replica can reach the log's end under the application's rules. The oldest
/// comes first. If there is none, the application cannot be rebuilt.
[[nodiscard]] std::vector<RebuildStart> find_starts(
    const ClaimedApplication& application, const Stock& stock);

/// Returns whether a required application has a start in `whole`, and none in `stock`.
[[nodiscard]] bool lacks_start(
    std::span<const ClaimedApplication> applications, const Stock& whole, const Stock& stock);

/// Returns the newest start that suits `version`. If none does, returns the newest start of all.
[[nodiscard]] std::optional<RebuildStart> best_start(
    std::span<const RebuildStart> starts, std::uint32_t version);

/// Returns the change that would undo the last switch, unless there is none or it is undone already.
[[nodiscard]] std::optional<RuleChange> undoing_of(const Rules& rules);
/// Returns the start that `build` would use after the change `undoing`. Returns nothing unless that start
/// suits the version before the switch.
[[nodiscard]] std::optional<RebuildStart> start_after(const RuleChange& undoing,
    ClaimedApplication application, const Stock& stock, VersionRange build = {0, UINT32_MAX});

/// Whether a removal leaves no start at all, or none that suits `version` although one did before.
[[nodiscard]] bool loses_last_start(
    std::span<const RebuildStart> before, std::span<const RebuildStart> after, std::uint32_t version);

}  // namespace fulmar::sequencer
