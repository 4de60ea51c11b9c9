/// Removes files of one recording: finds them, waits for leave, removes them with their sidecars, syncs.
///
/// It finds them by listing the directory or, where that is large, by trying each name that they can have.
/// threads: as StorageTask.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "archive/storage_task.h"

namespace fulmar::archive {

class SegmentRemoval final : public StorageTask {
  public:
    /// Of the recording's segments those whose base is in [from, to).
    struct Range {
        std::int64_t recording_id = 0;
        std::int64_t from = 0;
        std::int64_t to = INT64_MAX;
    };

    /// The bases that segments in the range can have are `first`, and each `step` bytes from there. Any of
    /// them up to `last` may be missing. Beyond `last`, the first one without files ends the search.
    struct Candidates {
        std::int64_t first = 0;
        std::int64_t last = 0;
        std::int64_t step = 0;
    };

    /// Without candidates it lists the directory.
    SegmentRemoval(StorageHub& hub, const Range& range, const std::optional<Candidates>& candidates = {});

    /// The directory was looked through; bases() and other_bases() are known.
    [[nodiscard]] bool is_counted() const { return state_ >= State::kWaiting; }
    [[nodiscard]] const std::vector<std::int64_t>& bases() const { return bases_; }
    /// Of now: nobody is told of the files any more.
    void allow() { is_allowed_ = true; }

  private:
    enum class State : std::uint8_t {
        kListing,
        kTryingSegment,
        kTryingSidecar,
        kWaiting,
        kRemoving,
        kSyncing,
        kRemovingSidecars,
        kSyncingSidecars
    };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void on_tried(const port::StorageCompletion& completion);
    void sort_in(const std::vector<port::DirectoryEntry>& entries);

    const Range range_;
    Candidates untried_;
    State state_;
    bool is_allowed_ = false;
    std::vector<std::int64_t> bases_;
    std::vector<std::string> names_;     // segments still to be removed, the next one last
    std::vector<std::string> sidecars_;  // go when the segments are gone: one without is judged by its frames
};

}  // namespace fulmar::archive
