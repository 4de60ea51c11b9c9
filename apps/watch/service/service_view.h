/// Gathers and judges the view of a service that `fulmar status`, `fulmar top` and a member's page show
/// (lib/decisions/0143).
/// threads: a ServiceView is a value. The functions run on the thread that owns the line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/watch/service/latency.h"
#include "apps/watch/service/member_facts.h"
#include "apps/watch/service/order_view.h"
#include "apps/watch/service/parties.h"
#include "apps/watch/service/zones.h"
#include "health/verdict.h"

namespace fulmar::watch {

/// All of it comes from one member.
struct ServiceView {
    health::Verdict verdict{};
    health::Reader reader{};
    std::optional<MemberStatus> member{};  ///< It is empty if no member answers.
    std::optional<OrderStatus> order{};    ///< It is empty for a plain cluster too.
    std::vector<Party> parties{};
    std::vector<ZoneStatus> zones{};
    ClusterFacts facts{};
    Latencies latencies{};
    std::optional<std::int32_t> asked{};  ///< the member that got the questions, and may have passed them on
    bool is_leaders = false;
    std::string note{};  ///< If a member answers that does not lead, this sentence says why.
    Duration age{};
};

}  // namespace fulmar::watch
