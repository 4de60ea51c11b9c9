/// What the cluster knows of an application, as the leader has told one of its replicas. threads: values.
#pragma once

#include <cstdint>
#include <vector>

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
};

}  // namespace fulmar::sequencer
