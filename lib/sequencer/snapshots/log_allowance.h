/// How much log a member can keep.
/// threads: plain values, with no shared state.
/// units: bytes
#pragma once

#include <cstdint>

#include "raft/types.h"

namespace fulmar::sequencer {

struct LogAllowance {
    /// The allowance: `log-max`, or less if the disk would otherwise lose its reserve.
    std::int64_t bytes = 0;
    /// What the disk alone allows, besides its reserve. It is INT64_MAX while that is not known.
    std::int64_t disk_bytes = INT64_MAX;
    raft::MemberId member = raft::kNobody;
    /// Only the reserve is left of the disk's free space.
    bool is_at_reserve = false;

    [[nodiscard]] bool is_limited_by_disk() const { return disk_bytes <= bytes; }
    bool operator==(const LogAllowance&) const = default;
};

}  // namespace fulmar::sequencer
