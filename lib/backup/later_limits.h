/// Finds the operators' limits on gateways that hold at a backup's end, so that a restore to an earlier place
/// keeps them. It reads from the cut, or from the newest member's snapshot after that.
/// threads: one owner, which polls the hub too.
#pragma once

#include <memory>
#include <optional>

#include "backup/backup_reader.h"
#include "cluster/snapshot_input.h"
#include "sequencer/state/member_order.h"

namespace fulmar::backup {

class LaterLimits {
  public:
    /// `at_cut` hold at the position `cut`. The catalog outlives this object.
    LaterLimits(
        archive::StorageHub& hub, const Catalog& catalog, std::int64_t cut, sequencer::Claims::Limits at_cut);

    /// Returns true when it is done.
    [[nodiscard]] bool poll();
    /// Returns the limits that differ from those at the cut. One that was removed has the rate kNoLimit.
    [[nodiscard]] sequencer::Claims::Limits changes() const;
    /// Says why the backup could not be read to its end. The changes before that place are known.
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    archive::StorageHub& hub_;
    const Catalog& catalog_;
    const sequencer::Claims::Limits at_cut_;
    sequencer::Claims::Limits at_end_;
    std::int64_t from_;
    sequencer::MemberOrder state_;
    std::unique_ptr<cluster::SnapshotInput> snapshot_;
    std::unique_ptr<BackupReader> reader_;
    std::optional<Error> error_;
};

}  // namespace fulmar::backup
