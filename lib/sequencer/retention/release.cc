#include "sequencer/retention/release.h"

#include <algorithm>

namespace fulmar::sequencer {

ReleasePlan plan_release(
    std::span<const Claim> claims, std::int64_t end, std::int64_t recent_from, const LogLimits& limits) {
    ReleasePlan plan;
    for (const Claim& claim : claims) {
        if (!claim.holder.is_lost) {
            plan.claimed_from =
                std::min(plan.claimed_from, std::max(claim.holder.position, end - claim.limit));
        }
        if (!claim.firm) {
            continue;
        }
        plan.claimed_from = std::min(plan.claimed_from, *claim.firm);
        if (*claim.firm + claim.limit < plan.full_at) {
            plan.full_at = *claim.firm + claim.limit;
            plan.filled_by = claim.holder.name;
        }
    }
    plan.release = std::min({plan.claimed_from, std::max(recent_from, end - limits.history), end});
    plan.is_shortened = plan.release > recent_from;
    return plan;
}

}  // namespace fulmar::sequencer
