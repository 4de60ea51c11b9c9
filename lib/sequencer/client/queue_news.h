/// What a gateway has last heard about its application's queue (ProgressAndQueue in order/schema.h).
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <string>

#include "fulmar/time.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

struct QueueNews {
    Hold hold = Hold::kNone;
    std::uint32_t share = 1;  ///< 0: The queue has no limit.
    Duration wait{};
    std::string application{};
    Instant heard_at{};
    Instant waited_at{};  ///< when it has last heard that it waits for its turn

    /// Whether the gateway waits for its turn. A leader repeats that at least once a second.
    [[nodiscard]] bool awaits_turn(Instant now) const {
        return hold >= Hold::kOverloaded && now - heard_at < seconds(1);
    }
};

}  // namespace fulmar::sequencer
