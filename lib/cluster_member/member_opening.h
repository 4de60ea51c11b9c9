/// From a member's directory to what a Member stands on: the newest snapshot that can be read, and the log
/// behind it. A directory without either is one that the cluster begins with, or one of a member that is
/// taken in again. Snapshots that cannot be read are kept under another name and told to on_error.
///
/// Poll, and the hub, until is_done; then error(), or make a Member of it. After an error it is destroyed
/// together with the Storage below.
/// threads: one owner.  errors: those of LogOpening, and of the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/snapshot_search.h"
#include "cluster_log/log_opening.h"
#include "cluster_member/options.h"
#include "cluster_member/state_judge.h"

namespace fulmar::cluster {

[[nodiscard]] LogOptions log_options_of(const MemberOptions& options);

class MemberOpening {
  public:
    /// `fresh_disk`: as LogOpening has it, from the system's randomness.  units: epoch_ms since 1970, now
    MemberOpening(archive::StorageHub& hub, const MemberOptions& options, const raft::DiskId& fresh_disk,
        std::int64_t epoch_ms);

    /// Call it before the first poll. See LogOpening::Subject::until.
    void cut_at(std::int64_t position) { subject_.until = position; }
    void poll(Instant now);
    [[nodiscard]] bool is_done() const { return error_ || (log_ != nullptr && log_->is_done()); }
    [[nodiscard]] const std::optional<Error>& error() const { return error_ ? error_ : log_->error(); }

    // When done well:
    [[nodiscard]] LogOpening& log() { return *log_; }
    /// What the state has to be loaded from before anything is applied, and all others on disk.
    [[nodiscard]] const std::optional<SnapshotHead>& snapshot() const { return search_.newest(); }
    [[nodiscard]] bool is_snapshot_empty() const { return snapshot() && judge_.is_empty(); }
    /// That snapshot is empty, and the whole log is there. The state then begins at 0.
    [[nodiscard]] bool passed_over() const { return passed_over_; }
    [[nodiscard]] std::vector<std::int64_t> snapshots() const { return search_.positions(); }
    [[nodiscard]] const DirectoryMarks& marks() const { return search_.marks(); }
    /// What recovery did or saw, a line each.
    [[nodiscard]] std::vector<std::string> notes() const;

  private:
    void open_log();
    void conclude();
    void check_owner();

    archive::StorageHub& hub_;
    StateJudge judge_;
    SnapshotSearch search_;
    raft::MemberId id_;
    LogOpening::Subject subject_;
    std::unique_ptr<LogOpening> log_;
    std::optional<Error> error_;
    bool passed_over_ = false;
};

}  // namespace fulmar::cluster
