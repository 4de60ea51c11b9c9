/// Counts what a member has done to fill gaps in gateways' inboxes.
/// threads: a value.
#pragma once

#include <cstdint>

namespace fulmar::sequencer {

struct GapCounts {
    std::uint64_t filled = 0;
    std::uint64_t bytes_scanned = 0;  ///< of the log's entries, whoever they are for
};

}  // namespace fulmar::sequencer
