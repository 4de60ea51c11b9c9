/// Makes it possible to correct the state after an operator has accepted a divergence (lib/decisions/0089).
/// The members keep a snapshot from before the divergence and the log after it, so that a corrected build can
/// recompute the state.
///
/// Unlike a retention claim, this lasts only while there is room, so it never makes the log full.
/// threads: pure functions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "sequencer/order/rebuild.h"
#include "sequencer/retention/retention_inputs.h"

namespace fulmar::sequencer {

/// Returns the position of the second newest start before `index`, or of the newest if there is only one. The
/// newest is avoided because states differ for a while before a divergence shows.
[[nodiscard]] inline std::int64_t start_before(
    const ClaimedApplication& application, std::int64_t log_begin, std::uint64_t index) {
    std::int64_t newest = -1;
    std::int64_t older = -1;
    for (const RebuildStart& start : find_starts(application, {.log_begin = log_begin})) {
        if (start.place.index < index) {
            older = std::exchange(newest, start.place.position);
        }
    }
    return older >= 0 ? older : newest;
}

[[nodiscard]] inline bool keeps_start(const RetentionInputs& inputs, const RuleChange& change) {
    return change.kind == ChangeKind::kAccepted &&
           change.position >= std::max(inputs.safe_from(), inputs.end - inputs.limits.history);
}

/// Returns the lowest position from which an accepted divergence keeps the log, or INT64_MAX.
[[nodiscard]] inline std::int64_t oldest_accepted_start(const RetentionInputs& inputs) {
    std::int64_t oldest = INT64_MAX;
    for (const ClaimedApplication& application : inputs.claims.applications()) {
        for (const RuleChange& change : application.rules.changes()) {
            oldest = keeps_start(inputs, change) ? std::min(oldest, change.position) : oldest;
        }
    }
    return oldest;
}

/// Whether an accepted divergence keeps this snapshot. Each keeps the start that it names, and the next one.
[[nodiscard]] inline bool is_accepted_start(
    const RetentionInputs& inputs, const ClaimedApplication& application, const KeptSnapshot& snapshot) {
    return std::ranges::any_of(application.rules.changes(), [&](const RuleChange& change) {
        const std::int64_t position = snapshot.place.position;
        const auto is_between = [&](const KeptSnapshot& each) {
            return each.place.position > change.position && each.place.position < position;
        };
        return keeps_start(inputs, change) && position >= change.position && position <= change.logged_at &&
               std::ranges::none_of(application.snapshots, is_between);
    });
}

/// Whether two divergences were accepted since the position `start`. Only a newer snapshot can then make the
/// replicas agree.
[[nodiscard]] inline bool is_disputed_twice(const ClaimedApplication& application, std::int64_t start) {
    return std::ranges::count_if(application.rules.changes(), [start](const RuleChange& change) {
        return change.kind == ChangeKind::kAccepted && change.logged_at >= start;
    }) > 1;
}

}  // namespace fulmar::sequencer
