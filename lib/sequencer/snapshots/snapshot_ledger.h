/// The interface through which ApplicationSnapshots reads the replicated state and appends to the leader's
/// log.
/// threads: the member's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "fulmar/result.h"
#include "sequencer/order/claims.h"

namespace fulmar::sequencer {

class SnapshotLedger {
  public:
    /// Returns the applications and their snapshots, as the applied log lists them.
    [[nodiscard]] virtual std::span<const ClaimedApplication> applications() const = 0;

    // The functions below are called only while this member leads.

    /// Returns the lowest position that a claim covers, or INT64_MAX. The result is never before the released
    /// place. `retention` does not count as a claim.
    [[nodiscard]] virtual std::int64_t claimed_from() const = 0;
    /// Checks whether the members may keep a snapshot. It is called when the snapshot is offered, and again
    /// before it is logged.
    /// errors: the reason for a refusal. After kResourceTemporarilyUnavailable the replica repeats its
    /// request.
    [[nodiscard]] virtual Status may_keep(
        const KeptSnapshot& snapshot, std::string_view replica, std::span<const std::byte> principal) = 0;
    /// Appends the SnapshotKept entry. Returns false if the log has no room now.
    [[nodiscard]] virtual bool log_kept(const KeptSnapshot& snapshot) = 0;

  protected:
    ~SnapshotLedger() = default;
};

}  // namespace fulmar::sequencer
