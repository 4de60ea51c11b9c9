/// What the keeper of applications' snapshots needs of the replicated state and of the leader.
/// threads: the member's.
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

    // The rest is called only while this member leads.

    /// Returns the lowest position that a claim covers, or INT64_MAX. It is never before the released
    /// place, and `retention` is no claim.
    [[nodiscard]] virtual std::int64_t claimed_from() const = 0;
    /// It is asked at the offer, and again before the entry is logged.
    /// errors: why not. With kResourceTemporarilyUnavailable the replica repeats its request.
    [[nodiscard]] virtual Status may_keep(
        const KeptSnapshot& snapshot, std::string_view replica, std::span<const std::byte> principal) = 0;
    /// Appends the entry. False: the log has no room now.
    [[nodiscard]] virtual bool log_kept(const KeptSnapshot& snapshot) = 0;

  protected:
    ~SnapshotLedger() = default;
};

}  // namespace fulmar::sequencer
