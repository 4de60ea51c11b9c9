/// Tracks how much log a leader must keep for followers that are catching up. Each follower holds back the
/// purge at its own position, but only while that position advances.
/// threads: the member's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "fulmar/time.h"
#include "raft/types.h"

namespace fulmar::cluster {

class CatchupHolds {
  public:
    /// A hold lapses after this long without progress. That is enough for a follower to install a snapshot
    /// and reopen its directory.
    static constexpr Duration kHoldTimeout = seconds(5);

    /// A follower needs the log from `position` on.
    void note(raft::MemberId follower, std::int64_t position, Instant now) {
        Hold& hold = holds_[follower];
        if (hold.position != position) {
            hold = {position, now};
        }
    }
    /// Ends the hold of a follower that has caught up. It holds nothing until note() gives it a different
    /// position.
    void release(raft::MemberId follower) {
        if (const auto found = holds_.find(follower); found != holds_.end()) {
            found->second.is_released = true;
        }
    }

    /// Returns the lowest position that is held, or INT64_MAX. A follower before `floor` holds nothing.
    [[nodiscard]] std::int64_t held_from(std::int64_t floor, Instant now) const {
        std::int64_t lowest = INT64_MAX;
        for (const auto& [follower, hold] : holds_) {
            if (!hold.is_released && hold.position >= floor && now - hold.moved < kHoldTimeout) {
                lowest = std::min(lowest, hold.position);
            }
        }
        return lowest;
    }

  private:
    struct Hold {
        std::int64_t position = -1;
        Instant moved{};
        bool is_released = false;
    };

    std::map<raft::MemberId, Hold> holds_;
};

}  // namespace fulmar::cluster
