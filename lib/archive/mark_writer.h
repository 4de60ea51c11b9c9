/// Writes a recording's marks of time, and drops those beyond its end. A disk's error only loses marks.
/// threads: as StorageTask.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>

#include "archive/time_marks.h"

namespace fulmar::archive {

/// Drops the marks beyond `end_position` durably, since other messages may get those positions.
class MarkCut final : public StorageTask {
  public:
    /// The subject's time is ignored.
    MarkCut(StorageHub& hub, const MarkSearch::Subject& subject);

    /// When it is done: the last mark that stays.
    [[nodiscard]] const std::optional<MarkSearch::Found>& last() const { return search_.before(); }

  private:
    enum class State : std::uint8_t { kSearch, kOpen, kResize, kSync, kClose, kRemove, kSyncDirectory };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;

    const MarkSearch::Subject subject_;
    MarkSearch search_;
    State state_ = State::kSearch;
    std::int64_t base_ = 0;  // of the next file to remove
    port::FileHandle file_ = port::FileHandle::kNone;
};

class MarkWriter final : public StorageTask {
  public:
    /// `recorded` says what the recording has so far.
    MarkWriter(StorageHub& hub, const MarkSearch::Subject& recorded, bool extends);

    /// No block may be recorded before.
    [[nodiscard]] bool is_ready() const { return !cut_; }
    /// Takes note of a block that has just arrived.
    void note(std::span<const std::byte> block, std::int64_t position, std::int64_t time_ns);
    /// When the newest block arrived. It never goes back.
    [[nodiscard]] std::int64_t latest_ns() const { return latest_ns_; }
    /// Marks the end so far, once the stream is silent. A killed archive then knows that nothing came later.
    void note_silence(std::int64_t position) { marked_base_ ? add(position, *marked_base_) : void(); }
    /// Marks the recording's end. The writer is done once all is written.
    void close(std::int64_t position);

  private:
    struct Waiting {
        TimeMark mark;
        std::int64_t base = 0;
    };
    static constexpr std::size_t kWaitingMax = 1024;

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void add(std::int64_t position, std::int64_t base);

    const MarkSearch::Subject recorded_;
    std::optional<MarkCut> cut_;
    std::deque<Waiting> waiting_;
    std::int64_t latest_ns_ = 0;
    std::int64_t marked_ns_ = 0;
    std::optional<std::int64_t> marked_base_;
    std::uint32_t next_number_ = 0;
    bool is_closing_ = false;

    port::FileHandle file_ = port::FileHandle::kNone;
    std::int64_t file_base_ = -1;
    std::uint64_t slot_ = 0;
    MarkBytes bytes_{};
};

}  // namespace fulmar::archive
