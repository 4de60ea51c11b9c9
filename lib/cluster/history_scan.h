/// Finds the history and the member records of a stored log without applying it.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "cluster/history.h"
#include "cluster/member_record.h"
#include "cluster/used_log.h"
#include "fulmar/error.h"

namespace fulmar::cluster {

/// Says which history a log is of, and how much of it the log holds.
struct Lineage {
    History history;
    std::int64_t used_until = 0;  ///< See UsedLog.

    /// Forgets the branches from `position` on. used_until is not known then, and becomes 0. The level may
    /// stay too high.
    void truncate(std::int64_t position);
};

/// Returns whether one of two logs can become the other by growing.
[[nodiscard]] bool are_related(const Lineage& one, const Lineage& other);

/// Adds to `history` what a record of a member's snapshot says about it. Any other record changes nothing,
/// and neither does an invalid one, which loading the snapshot refuses.
void note_snapshot_record(History& history, std::span<const std::byte> record);

class HistoryScan {
  public:
    /// Begins at a snapshot of this history, or at the start of the log.
    HistoryScan(History history, std::int64_t position, raft::Term term)
        : lineage_{std::move(history), position}, end_(position), term_(term) {}

    /// Takes the next frame that is not padding, after LogScan has checked it. `end` is the position after
    /// it.
    void take(std::span<const std::byte> frame, std::int64_t end);

    [[nodiscard]] const Lineage& lineage() const { return lineage_; }
    /// Returns the member records that the frames have named. Those of the snapshot are not among them.
    [[nodiscard]] const MemberRecords& member_records() const { return member_records_; }
    /// Returns the first entry's fault that no leader of this version would write.
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    void take_message(std::span<const std::byte> message, std::int64_t end);

    Lineage lineage_;
    MemberRecords member_records_;
    UsedLog used_;
    std::int64_t end_;  // of the last whole message
    raft::Term term_;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
