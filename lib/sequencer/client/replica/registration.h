/// What the cluster knows of an application, as the leader has told one of its replicas. threads: values.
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
    /// It is 0 at level 1, and for an observer that does not register. All else then has its default.
    ApplicationId application = 0;
    Place first{};                          ///< The application is told only what follows this place.
    std::vector<KeptSnapshot> kept{};       ///< the snapshots that the members keep
    std::uint64_t withdrawn_at = 0;         ///< the order's index when an operator last withdrew one of them
    std::optional<std::uint32_t> active{};  ///< the active version; empty below Level::kFast
    Rules rules{};
    std::int64_t log_begin = 0;
    std::vector<Doubt> doubts{};

    [[nodiscard]] bool lists(const KeptSnapshot& snapshot) const {
        return std::ranges::count(kept, snapshot) > 0;
    }
    /// Whether a hand-over is open for which the log may still list this as its first snapshot.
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

/// The log between the last change of rules that a starting replica was told of, and its snapshot. It has a
/// change only if a deposed leader has answered the replica.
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
