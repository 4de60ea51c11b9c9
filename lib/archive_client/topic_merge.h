/// Reads a topic's runs in their one order (lib/decisions/0165). The archive divides each run into slices,
/// and only the run whose next slice has the lowest rank may be read.
/// threads: one.  units: stream positions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "archive/topic_state.h"

namespace fulmar::archive_client {

/// The unread slices of one run that a reader knows. Its position never goes back by more than a message.
class RunSlices {
  public:
    /// They begin at or before the reader's position.
    void assign(const std::vector<archive::Slice>& slices) { known_.assign(slices.begin(), slices.end()); }

    /// Forgets the slices that were read, and returns the rank of the next one.
    [[nodiscard]] std::optional<std::int64_t> next_rank(std::int64_t read_to) {
        while (!known_.empty() && known_.front().until <= read_to) {
            known_.pop_front();
        }
        return known_.empty() ? std::nullopt : std::optional(known_.front().rank);
    }
    /// Returns the end of the first slices whose rank `is_due`, or 0.
    template <class IsDue>
    [[nodiscard]] std::int64_t end_of(const IsDue& is_due) const {
        const auto later = std::ranges::find_if_not(known_, is_due, &archive::Slice::rank);
        return later != known_.begin() ? std::prev(later)->until : 0;
    }

  private:
    std::deque<archive::Slice> known_;
};

}  // namespace fulmar::archive_client
