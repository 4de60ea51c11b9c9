/// From a directory to what a Server is made on: the catalog is opened, or made where there is none, and
/// recordings that an earlier life left active get their stop positions. A migration that it left
/// unfinished is finished.
///
/// Poll until is_done; then error(), or take_catalog() and catalog_file().
/// threads: one owner, which polls the hub too.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/file_replacement.h"
#include "archive/migration_resume.h"
#include "archive/recovery.h"
#include "archive/storage_task.h"
#include "fulmar/error.h"
#include "fulmar/time.h"

namespace fulmar::archive {

/// A recording that was damaged while nobody looked; see Recovery.
struct DamagedRecording {
    std::int64_t id = -1;
    /// Where it ends, where its catalog entry does not say so.
    std::int64_t stop_position = kNullValue;
    std::int64_t begin = 0;  ///< of the first damage
    std::string why;
    bool may_be_extended = false;  ///< its end is sound: a replay found the damage before it
};

class StartUp final : public StorageTask {
  public:
    StartUp(
        StorageHub& hub, const RecoveryOptions& recovery, std::size_t catalog_capacity = kCatalogCapacity);

    /// Polls the hub too, and returns how many requests have completed.
    int poll(Instant now);
    [[nodiscard]] port::FileHandle catalog_file() const { return file_; }
    /// With changes that recovery made and nobody has written yet.
    [[nodiscard]] Catalog take_catalog() { return *std::move(catalog_); }
    /// What recovery did or saw, a line each.
    [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }
    /// Recordings that are not what was recorded.
    [[nodiscard]] const std::vector<DamagedRecording>& damaged() const { return damaged_; }
    /// The ids of recordings that have segments but no entry, as after an old catalog was restored.
    /// Ascending.
    [[nodiscard]] const std::vector<std::int64_t>& unlisted() const { return recovery_->unlisted(); }

  private:
    enum class State : std::uint8_t {
        kTidying,
        kSyncing,
        kOpening,
        kCreating,
        kReading,
        kMigrating,
        kRecovering
    };

    void step() override;
    void on_answer(port::StorageCompletion& completion) override;
    void on_opened(const port::StorageCompletion& completion);
    void fail_to(std::string_view what, const port::StorageCompletion& completion);
    void create();
    void read();
    void migrate();
    void recover();
    void recovered();

    const RecoveryOptions recovery_options_;
    const std::size_t capacity_;
    State state_ = State::kTidying;
    port::FileHandle file_ = port::FileHandle::kNone;
    std::vector<std::byte> bytes_;
    std::size_t read_ = 0;
    std::optional<Catalog> catalog_;
    std::optional<FileReplacement> creation_;
    std::unique_ptr<MigrationResume> migration_;
    std::unique_ptr<Recovery> recovery_;
    std::vector<std::string> notes_;
    std::vector<DamagedRecording> damaged_;
};

}  // namespace fulmar::archive
