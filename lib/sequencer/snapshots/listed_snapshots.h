/// Keeps the list of applications' snapshots that a member should hold according to the log, and compares it
/// with the files that the member has.
/// threads: single-threaded.
/// units: lengths in bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "sequencer/snapshots/kept_files.h"
#include "sequencer/snapshots/snapshot_ledger.h"

namespace fulmar::sequencer {

class ListedSnapshots {
  public:
    void read(const SnapshotLedger& ledger);

    /// All listed snapshots, newest first.
    [[nodiscard]] std::span<const KeptSnapshot> all() const { return all_; }
    [[nodiscard]] bool contains(const SnapshotKey& key) const;
    /// Returns the held_digest() of a member that holds all listed snapshots.
    [[nodiscard]] std::uint64_t digest() const { return digest_; }
    /// Returns the disk space to reserve for one more snapshot of each application, assuming the length of
    /// its longest one.
    [[nodiscard]] std::int64_t reserve() const { return reserve_; }

    [[nodiscard]] std::uint64_t held_digest(const KeptFiles& files) const;
    [[nodiscard]] std::int64_t held_bytes(const KeptFiles& files) const;
    /// Returns whether each listed snapshot is known to be either held or missing.
    [[nodiscard]] bool are_checked(const KeptFiles& files) const;

  private:
    std::vector<KeptSnapshot> read_;  // a scratch buffer for read()
    std::vector<KeptSnapshot> last_read_;
    std::vector<KeptSnapshot> all_;
    std::uint64_t digest_ = 0;
    std::int64_t reserve_ = 0;
};

/// Returns the position from which the member must keep its log because it lacks newer snapshots, or
/// INT64_MAX. Snapshots before `kept_from` are ignored.
[[nodiscard]] std::int64_t log_needed_for_lacked(
    const SnapshotLedger& ledger, const KeptFiles& files, std::int64_t kept_from);

}  // namespace fulmar::sequencer
