/// Refuses to demote or remove a member that has the last copy of an application's state
/// (lib/decisions/0077).
/// threads: pure functions.
#pragma once

#include <optional>
#include <span>

#include "sequencer/order/rebuild.h"
#include "sequencer/snapshots/peer_holdings.h"

namespace fulmar::sequencer {

/// Infers which snapshots a member holds from the sum of their digests, which is all that it reports. That
/// works if the member lacks only the newest ones, as when it is still fetching or has no room. Otherwise the
/// result is empty. `listed` has the newest snapshot first, and must outlive the result.
[[nodiscard]] std::optional<Stock> stock_by_digest(
    const MemberHoldings& member, std::span<const KeptSnapshot> listed);

/// Checks that the members that stay can rebuild every application that the leaving `member` can.
/// errors: kResourceTemporarilyUnavailable if only `leaving`, the stock of `member`, can rebuild an
/// application.
[[nodiscard]] Status check_last_copies(std::span<const ClaimedApplication> applications,
    raft::MemberId member, const Stock& leaving, std::span<const Stock> staying);

}  // namespace fulmar::sequencer
