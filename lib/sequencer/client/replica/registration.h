/// What a replica knows about its application from the leader's last answer to a heartbeat: the application's
/// id, where it begins, its kept snapshots, and its rules.
/// threads: plain values, with no shared state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sequencer/order/doubt.h"
#include "sequencer/order/kept_snapshot.h"
#include "sequencer/order/place.h"
#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

struct Registration {
    /// The application's id. It is 0 for an observer that does not register. All other fields
    /// then have their defaults.
    ApplicationId application = 0;
    Place first{};                          ///< The application receives only the events after this place.
    std::vector<KeptSnapshot> kept{};       ///< the snapshots that the members keep
    std::uint64_t withdrawn_at = 0;         ///< the order's index when a snapshot was last withdrawn
    std::optional<std::uint32_t> active{};  ///< the active version; empty before the first answer
    Rules rules{};
    std::int64_t log_begin = 0;
    std::vector<Doubt> doubts{};
    bool is_disputed = false;  ///< The application's replicas differ.

    [[nodiscard]] bool lists(const KeptSnapshot& snapshot) const {
        return std::ranges::count(kept, snapshot) > 0;
    }
    /// Whether the log may still list `snapshot` as the outgoing snapshot of an open hand-over.
    [[nodiscard]] bool may_list(const KeptSnapshot& snapshot) const {
        const RuleChange* open = rules.hand_over();
        return open != nullptr && open->outgoing() == snapshot.version &&
               open->hands_over_at(snapshot.place) &&
               std::ranges::none_of(kept, [&snapshot](const KeptSnapshot& each) {
                   return each.version == snapshot.version && each.place.index == snapshot.place.index;
               });
    }
    /// The position of the members' newest snapshot, or -1.
    [[nodiscard]] std::int64_t kept_until() const {
        const auto position = [](const KeptSnapshot& each) { return each.place.position; };
        return kept.empty() ? -1 : position(std::ranges::max(kept, {}, position));
    }
};

/// The part of the log between the last rule change that a starting replica knew of and the snapshot that it
/// loads. The replica never reads that part. It contains a rule change only if a deposed leader has answered
/// the replica.
struct UnseenLog {
    std::int64_t after = 0;
    std::int64_t before = 0;

    [[nodiscard]] static UnseenLog between(const Rules& told, std::int64_t snapshot) {
        return {told.changes().empty() ? 0 : told.changes().back().logged_at, snapshot};
    }
    [[nodiscard]] bool has_switch_of(const Rules& rules) const {
        return std::ranges::any_of(rules.changes(), [this](const RuleChange& each) {
            return each.activates() && after < each.logged_at && each.logged_at < before;
        });
    }
};

}  // namespace fulmar::sequencer
