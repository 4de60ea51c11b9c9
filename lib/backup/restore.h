/// Makes the directories of a new cluster from a backup (lib/decisions/0054).
///
///     RestoreSurvey survey(hub, catalog, request);              // poll it until it is done
///     Restore restore(hub, catalog, survey.plan(), options);    // likewise
///
/// It reads the backup once, and writes the same log and snapshots into every directory. A directory is
/// marked as unfinished until all of them are complete and durable. A later restore empties such a directory.
///
/// threads: one owner, which polls all hubs too.
/// errors: error(), one line. Requests may still be under way then, so the restore is destroyed after the
/// storages, or together with them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/backup_reader.h"
#include "backup/file_read.h"
#include "backup/restore_blocks.h"
#include "backup/restore_tail.h"

namespace fulmar::backup {

/// It ends the error about a piece that the survey has not needed.
inline constexpr const char* kLessLogAdvice = ", or try --from end, which needs less of the log";

/// Returns how much of its disk a member's directory takes when it is restored.  units: bytes
[[nodiscard]] std::uint64_t room_for(const RestorePlan& plan);

class Restore {
  public:
    struct Target {
        raft::MemberId id = 0;
        raft::DiskId disk;  ///< It is set, and drawn for this member alone.
        archive::StorageHub* hub = nullptr;
        std::string name{};  ///< of the directory, for errors
    };
    struct Options {
        std::vector<Target> targets;  ///< at least one, each with an id of its own
        RestoreDraw draw;
        /// Under Durability::kMemory a member draws another disk at each start, so the log names none.
        bool names_disks = true;
        std::string lock_name{};  ///< a file that may be in the directories already
    };

    /// The catalog and the hubs outlive the restore.
    Restore(archive::StorageHub& backup, const Catalog& catalog, RestorePlan plan, Options options);
    ~Restore();

    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return phase_ == Phase::kDone; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    [[nodiscard]] raft::Term term() const { return term_; }
    /// Returns how much of RestorePlan::length() is copied.
    [[nodiscard]] std::uint64_t length_copied() const;

  private:
    enum class Phase : std::uint8_t { kCheck, kMark, kOpen, kLog, kCloseLog, kFiles, kUnmark, kDone };
    struct Directory;
    struct Copy {
        FileEntry source;
        std::string name;
    };

    [[nodiscard]] Status prepare();
    [[nodiscard]] Status advance(Instant now);
    /// Polls one task of each directory, and returns whether all are done.
    template <class Task>
    [[nodiscard]] Result<bool> poll_all(std::unique_ptr<Task> Directory::*task, Instant now);
    [[nodiscard]] Status check_rooms(Instant now);
    [[nodiscard]] Status mark_rooms(Instant now);
    [[nodiscard]] Status open_logs(Instant now);
    [[nodiscard]] Status read_log();
    [[nodiscard]] Status write_logs(Instant now);
    [[nodiscard]] Status close_logs(Instant now);
    void begin_next_file();
    [[nodiscard]] bool write_to_files(std::span<const std::byte> bytes);
    [[nodiscard]] Status copy_file(Instant now);
    [[nodiscard]] Status unmark_rooms(Instant now);

    archive::StorageHub& backup_;
    const Catalog& catalog_;
    const RestorePlan plan_;
    const Options options_;
    Phase phase_ = Phase::kCheck;
    std::vector<Directory> directories_;
    raft::Term term_ = 0;
    std::vector<std::vector<std::byte>> tail_;  // It is empty once blocks_ has it.
    std::unique_ptr<BackupReader> reader_;
    std::unique_ptr<RestoreBlocks> blocks_;
    std::vector<Copy> copies_;  // the next one last
    std::unique_ptr<FileRead> file_;
    std::uint64_t files_copied_ = 0;  // units: bytes
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
