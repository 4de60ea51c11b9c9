/// Reads as much of a backup as it takes to plan a restore: a member's snapshot, and the log from there to
/// the cut. After each later gap it reads the member's snapshot too, and at last the limits that hold at the
/// backup's end. It writes nothing.
/// threads: one owner, which polls the hub too.  errors: error(), one line.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "backup/backup_reader.h"
#include "backup/file_read.h"
#include "backup/later_limits.h"
#include "backup/restore_cut.h"
#include "backup/restore_plan.h"
#include "cluster/snapshot_input.h"

namespace fulmar::backup {

class RestoreSurvey {
  public:
    /// The catalog outlives the survey and does not change.
    RestoreSurvey(archive::StorageHub& hub, const Catalog& catalog, RestoreRequest request);

    void poll();
    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// It is valid when the survey is done without an error.
    [[nodiscard]] const RestorePlan& plan() const { return plan_; }

    /// These two show the progress.  units: bytes of the log
    [[nodiscard]] std::uint64_t length_read() const;
    [[nodiscard]] std::uint64_t length_to_read() const;

  private:
    void begin_reading();
    void load_snapshot();
    void read_log();
    [[nodiscard]] Status conclude();
    void read_last_piece();
    void look_at_next_gap();
    void read_after_gap();
    void read_later_limits();
    void fail(Error error);

    archive::StorageHub& hub_;
    const Catalog& catalog_;
    const RestoreRequest request_;
    RestoreRange range_;
    std::int64_t begin_ = 0;
    std::int64_t until_ = 0;  // the end of the piece that holds the cut
    std::unique_ptr<CutSearch> search_;
    std::unique_ptr<cluster::SnapshotInput> snapshot_;
    std::unique_ptr<BackupReader> reader_;
    RestorePlan plan_;
    std::unique_ptr<FileRead> last_piece_;               // It names the backup if that began after the cut.
    std::vector<Gap> gaps_;                              // after the cut; the last is being looked at
    std::unique_ptr<sequencer::MemberOrder> after_gap_;  // snapshot_ loads it
    std::optional<LaterLimits> later_limits_;
    std::optional<Error> error_;
    bool is_done_ = false;
};

}  // namespace fulmar::backup
