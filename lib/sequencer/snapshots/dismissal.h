/// Keeps a member from leaving with the last copy of an application's state (lib/decisions/0077).
/// threads: pure functions.
#pragma once

#include <optional>
#include <span>

#include "sequencer/order/rebuild.h"
#include "sequencer/snapshots/peer_holdings.h"

namespace fulmar::sequencer {

/// A member reports only the sum of its snapshots' digests. That tells which it holds if it lacks just the
/// newest ones, as a member does that fetches or has no room. `listed` has the newest first, and outlives the
/// result.
[[nodiscard]] std::optional<Stock> stock_by_digest(
    const MemberHoldings& member, std::span<const KeptSnapshot> listed);

/// errors: kResourceTemporarilyUnavailable if only `leaving`, the stock of `member`, can rebuild an application.
[[nodiscard]] Status check_last_copies(std::span<const ClaimedApplication> applications,
    raft::MemberId member, const Stock& leaving, std::span<const Stock> staying);

}  // namespace fulmar::sequencer
