#include "sequencer/order/rule_history.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::sequencer {

void RuleHistory::add(RuleChange change) {
    change.is_abandoned = false;  // That depends on the position.
    if (std::ranges::count(changes_, change) > 0 || FULMAR_PLANTED(kLastSnapshotPruned)) {
        return;
    }
    // A member's snapshot has only the end of a hand-over. That of a parked one does not say when it began.
    if ((change.kind == ChangeKind::kDone || change.kind == ChangeKind::kCancelled) && !change.is_parked) {
        add({ChangeKind::kBegun, change.from, change.to, change.index, change.position, change.position});
    }
    changes_.insert(std::ranges::upper_bound(changes_, change.logged_at, {}, &RuleChange::logged_at), change);
}

Rules RuleHistory::at(std::int64_t position) const {
    Rules rules;
    for (const RuleChange& change : changes_) {
        if (change.logged_at < position) {
            rules.apply(change);
        }
    }
    return rules;
}

}  // namespace fulmar::sequencer
