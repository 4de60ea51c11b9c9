/// Says whether an application can be rebuilt from what a member or a backup holds (lib/decisions/0077).
/// Whatever removes log, snapshots or members asks find_starts(), and so does whatever reports on them.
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
    /// Whether it has a snapshot that the application lists. Without this function it has all.
    std::function<bool(const KeptSnapshot&)> holds{};
};

struct RebuildStart {
    Place place;
    std::optional<KeptSnapshot> snapshot{};  ///< Without one, the application begins empty.

    /// A replica may be unable to load the snapshot of a later version.
    [[nodiscard]] bool suits(std::uint32_t version) const {
        return !snapshot || snapshot->version <= version;
    }
};

/// Returns each place from which a replica can reach the log's end under the application's rules. The oldest
/// comes first. If there is none, the application cannot be rebuilt.
[[nodiscard]] std::vector<RebuildStart> find_starts(
    const ClaimedApplication& application, const Stock& stock);

/// Returns the newest start that suits the version, or else the newest.
[[nodiscard]] std::optional<RebuildStart> best_start(
    std::span<const RebuildStart> starts, std::uint32_t version);

/// Returns the change that would undo the last switch, unless there is none or it is undone already.
[[nodiscard]] std::optional<RuleChange> undoing_of(const Rules& rules);
/// Returns the start that this build would have after that change. It suits the former version.
[[nodiscard]] std::optional<RebuildStart> start_after(const RuleChange& undoing,
    ClaimedApplication application, const Stock& stock, VersionRange build = {0, UINT32_MAX});

/// Whether a removal takes the last start, or the last one that suits the version.
[[nodiscard]] bool loses_last_start(
    std::span<const RebuildStart> before, std::span<const RebuildStart> after, std::uint32_t version);

}  // namespace fulmar::sequencer
