/// Implements Pipeline, which runs several applications as the stages of a single application
/// (lib/decisions/0066).
///
/// A stage's *rank* is the number of stages after it. Timers and snapshot records are tagged with their
/// stage's rank, so they stay valid when a new version adds stages in front.
/// threads: the application's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "fulmar/pipeline.h"
#include "sequencer/application/stage_timers.h"

namespace fulmar {

class Pipeline::Core {
  public:
    Core(Stages stages, std::shared_ptr<Application> last);
    ~Core();
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    // ---- pipeline.cc
    void on_message(const Sequenced& message, Turn& turn);
    void on_timer(std::uint64_t id, Turn& turn);
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn);
    void on_live(std::uint64_t index);
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const;
    void on_version(std::uint32_t version);
    void on_skipped(const Sequenced& message, Turn& turn);
    void pass(const Stage& from, const Sequenced& message);

    // ---- pipeline_state.cc
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted);
    [[nodiscard]] Result<bool> take_older_snapshot(
        std::uint32_t version, SnapshotWriter& writer, std::size_t bytes_wanted);
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t version);
    [[nodiscard]] std::uint64_t state_hash() const;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const;
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const;

  private:
    class StageTurn;
    class StageWriter;
    enum class Layout : std::uint8_t { kUnknown, kPlain, kStages };

    [[nodiscard]] std::size_t size() const { return stages_.size() + 1; }
    [[nodiscard]] Application& stage(std::size_t rank) const {
        return rank == 0 ? *last_ : *stages_[stages_.size() - rank];
    }
    void finish_snapshot(SnapshotWriter& writer);
    [[nodiscard]] Status load_alias(std::span<const std::byte> record);

    const Stages stages_;
    const std::shared_ptr<Application> last_;
    sequencer::StageTimers timers_;
    StageTurn* turn_ = nullptr;  // of the innermost handler that is running

    std::size_t saving_ = 0;  // the rank of the stage whose snapshot is being taken
    bool is_saving_older_ = false;
    bool has_saved_mark_ = false;  // the snapshot has the record that identifies a pipeline
    std::vector<std::byte> record_;
    Layout loading_ = Layout::kUnknown;
    std::optional<std::size_t> announced_;  // the next record's rank, if that came in a record of its own
};

}  // namespace fulmar
