/// Lists the replicas that run on a member's driver, so that the leader knows which applications each zone
/// has.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace fulmar::sequencer {

class Leader;
class OrderState;
class Retention;

struct PlacedReplica {
    std::string application;
    std::string name;
    std::int32_t member = 0;  ///< the member whose driver it uses
    bool is_standby = false;
    bool is_behind = false;  ///< It stays seconds behind the quickest replica.
};

/// Returns the writers and standbys that are live, have caught up and have not diverged. It leaves out those
/// that use no member's driver. The list is empty unless this member leads. It may be incomplete until
/// Retention::knows_replicas().
/// retention: null at the first level.
[[nodiscard]] std::vector<PlacedReplica> placed_replicas(
    const OrderState& applied, const Leader& leader, const Retention* retention);

}  // namespace fulmar::sequencer
