/// Identifies how far a reader has read, and in which history, so that a member can tell whether the cluster
/// still has that log (lib/decisions/0052).
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/history.h"

namespace fulmar::sequencer {

struct Trace {
    /// The log's history at `position`. It is not set at level 1, or if it is unknown.
    cluster::HistoryId history{};
    std::int64_t term = 0;      ///< the term of the message that ends at `position`; 0: unknown
    std::int64_t position = 0;  ///< where the next message begins

    bool operator==(const Trace&) const = default;
};

}  // namespace fulmar::sequencer
