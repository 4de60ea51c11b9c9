/// Decides how an application can switch to another version when its active version crashes or cannot start
/// (lib/decisions/0087). A normal switch is impossible then, because it needs a live replica. Instead the
/// switch begins where a replica is parked, or the most recent switch is undone.
/// threads: pure functions.
/// errors: one line for the operator. ErrorCode::kResourceTemporarilyUnavailable: the check may pass later.
#pragma once

#include "sequencer/leader/control/switch_checks.h"
#include "sequencer/order/rebuild.h"

namespace fulmar::sequencer {

struct WayOutFacts {
    SwitchFacts usual;
    std::vector<const ReplicaHeartbeat*>
        heard{};  ///< all replicas of the last seconds, even those that have failed
    std::vector<const ReplicaHeartbeat*> parked{};  ///< those that wait before an event of the active version
    std::uint64_t outputs = 0;                      ///< how many the log has, committed or not
    std::uint64_t passed = 0;                       ///< the highest index that a replica has handled
    Stock stock{};
};

[[nodiscard]] bool is_active_served(const SwitchFacts& facts);
/// Returns the change that makes `to` active, but for its `logged_at`. Returns nothing if only a usual switch
/// could.
[[nodiscard]] std::optional<Result<RuleChange>> find_way_out(const WayOutFacts& facts, std::uint32_t to);
/// Returns the former version if going back is possible now, and is worth an operator's try.
[[nodiscard]] std::optional<std::uint32_t> advised_version(const WayOutFacts& facts);
/// Whether another version is at hand, while no replica has parked yet.
[[nodiscard]] bool could_switch_if_parked(const WayOutFacts& facts);
/// Returns a newer version that waits, has never had its turn, and can take over from a parked replica.
[[nodiscard]] std::optional<std::uint32_t> untried_successor(const WayOutFacts& facts);

}  // namespace fulmar::sequencer
