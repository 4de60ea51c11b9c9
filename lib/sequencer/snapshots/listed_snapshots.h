/// The snapshots that the applied log lists, and what follows from comparing them with a member's files.
/// threads: one owner.  units: lengths in bytes.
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

    /// The newest come first.
    [[nodiscard]] std::span<const KeptSnapshot> all() const { return all_; }
    [[nodiscard]] bool contains(const SnapshotKey& key) const;
    /// Returns the held_digest() of a member that holds all.
    [[nodiscard]] std::uint64_t digest() const { return digest_; }
    /// Returns the room for one more snapshot of each application, as long as its longest.
    [[nodiscard]] std::int64_t reserve() const { return reserve_; }

    [[nodiscard]] std::uint64_t held_digest(const KeptFiles& files) const;
    [[nodiscard]] std::int64_t held_bytes(const KeptFiles& files) const;
    /// Returns whether each one is known to be either held or missing.
    [[nodiscard]] bool are_checked(const KeptFiles& files) const;

  private:
    std::vector<KeptSnapshot> read_;  // room for read()
    std::vector<KeptSnapshot> last_read_;
    std::vector<KeptSnapshot> all_;
    std::uint64_t digest_ = 0;
    std::int64_t reserve_ = 0;
};

/// Returns the position from which the member needs its log to make up for the newest snapshots that it
/// lacks, or INT64_MAX. A snapshot before `kept_from` is of no use anyway.
[[nodiscard]] std::int64_t log_needed_for_lacked(
    const SnapshotLedger& ledger, const KeptFiles& files, std::int64_t kept_from);

}  // namespace fulmar::sequencer
