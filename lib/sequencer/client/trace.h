/// Names the log that a reader has read, so that a member can tell whether the cluster still has it
/// (lib/decisions/0052).
/// threads: values.
#pragma once

#include <cstdint>

#include "cluster/history.h"

namespace fulmar::sequencer {

struct Trace {
    /// The history that the log was in at `position`. It is not set at the first level, or if it is unknown.
    cluster::HistoryId history{};
    std::int64_t term = 0;      ///< of the message that ends at `position`; 0 if it is unknown
    std::int64_t position = 0;  ///< where the next message begins

    bool operator==(const Trace&) const = default;
};

}  // namespace fulmar::sequencer
