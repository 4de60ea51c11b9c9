/// Divides a recording into slices, from a position on and within one segment. They are its turns, or without
/// those, spans of time by its marks.
/// threads: as StorageTask.
#pragma once

#include <vector>

#include "archive/sidecar_reader.h"
#include "archive/time_marks.h"
#include "archive/topic_state.h"

namespace fulmar::archive {

class MarkListing final : public StorageTask {
  public:
    /// A slice ends at the first mark that is so much later than its beginning.
    static constexpr std::int64_t kSliceMs = 250;

    /// The subject's time is ignored. `origin` is the run's turn_origin(), or 0 for spans of time in any
    /// case.
    MarkListing(StorageHub& hub, const MarkSearch::Subject& subject, std::int64_t from, std::int64_t origin);

    /// When it is done. The last slice reaches as far as the marks that were read can tell. There is none if
    /// the segment has no marks.
    [[nodiscard]] const std::vector<Slice>& slices() const { return slices_; }
    /// Where the segment or the recording ends.
    [[nodiscard]] std::int64_t end() const { return end_; }
    /// The turns could not be read. Times would give another order.
    [[nodiscard]] bool has_failed() const { return sidecar_.error().has_value(); }

  private:
    enum class State : std::uint8_t { kTurns, kTurnsRead, kSearch, kOpen, kRead, kClose };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    /// Returns whether it has all the turns that it can list.
    [[nodiscard]] bool take_turns();
    void take_marks(std::size_t count);

    const std::int64_t recording_id_;
    const std::int64_t from_;
    const std::int64_t base_;
    const std::int64_t end_;
    const std::int64_t origin_;
    SidecarReader sidecar_;
    MarkSearch search_;
    State state_ = State::kSearch;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::uint64_t first_slot_ = 0;
    std::vector<MarkBytes> marks_;
    std::vector<Slice> slices_;
};

}  // namespace fulmar::archive
