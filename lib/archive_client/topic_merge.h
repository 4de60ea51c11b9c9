/// Reads a topic's runs in the order of their time (lib/decisions/0165). Each run is divided into slices, and
/// only a run whose next slice is the earliest may be read.
///
/// Two answers of the archive that come soon after each other give a slice. A reader that is further behind
/// asks for slices from the run's marks.
/// threads: one.  units: stream positions, and milliseconds by the archive's clock.
#pragma once

#include <cstdint>
#include <deque>

#include "archive/topic_state.h"

namespace fulmar::archive_client {

/// What a reader knows of the times in the unread part of one run. `read_to` never goes back by more than a
/// message.
class RunTimes {
  public:
    static constexpr std::int64_t kNever = INT64_MAX;

    /// Call it with each answer.
    void on_answer(const archive::RunFacts& run, std::int64_t read_to, std::int64_t now_ms);
    /// They begin at or before the reader's position.
    void on_slices(const std::vector<archive::Slice>& slices) { known_.assign(slices.begin(), slices.end()); }

    /// No unread message has arrived earlier. `now_ms` is the time of the last answer.
    [[nodiscard]] std::int64_t earliest(
        const archive::RunFacts& run, std::int64_t read_to, std::int64_t now_ms);
    /// Returns up to where the run may be read, if no other has an unread message from before `others_ms`.
    /// The archive's clock shows at most `clock_ms`.
    [[nodiscard]] std::int64_t limit(
        const archive::RunFacts& run, std::int64_t others_ms, std::int64_t clock_ms) const;
    /// It is valid after earliest().
    [[nodiscard]] bool has_slices() const { return !known_.empty(); }

  private:
    std::deque<archive::Slice> known_;
    std::int64_t passed_ms_ = 0;  // of the last slice that was read
    std::int64_t answered_taken_ = INT64_MAX;
    std::int64_t answered_ms_ = 0;
};

}  // namespace fulmar::archive_client
