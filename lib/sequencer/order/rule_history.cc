#include "sequencer/order/rule_history.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

/// Whether a replica that knew of this skip or acceptance would have applied it on its way to this place.
bool is_applied_before(const RuleChange& change, const Place& place) {
    return change.is_skip() ? place.index >= change.index
                            : change.kind == ChangeKind::kAccepted && place.position > change.position;
}

}  // namespace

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

std::int64_t RuleHistory::usable_from(const KeptSnapshot& snapshot, std::int64_t listed_at) const {
    if (FULMAR_PLANTED(kCutOffListed)) {
        return 0;
    }
    const Place& place = snapshot.place;
    std::int64_t from = 0;
    std::optional<std::int64_t> switched_from;  // It is set if a switch has made this state.
    for (const RuleChange& each : changes_) {
        if (each.logged_at < place.position) {
            continue;
        }
        if (each.logged_at < listed_at && is_applied_before(each, place)) {
            from = each.logged_at + 1;
        }
        const bool is_switching = each.kind >= ChangeKind::kInPlace && each.kind <= ChangeKind::kCancelled;
        const bool is_reached = each.is_parked ? place.position > each.position : each.hands_over_at(place);
        if (is_switching && is_reached && each.to == snapshot.version) {
            // Several hand-overs may begin at one parked place.
            switched_from =
                std::min(switched_from.value_or(kNever), each.is_switch() ? each.logged_at + 1 : kNever);
        }
    }
    if (switched_from) {
        return std::max(from, *switched_from);
    }
    // A backup may copy a hand-over's snapshot, and end before it has copied the hand-over's first entry.
    const bool is_unexplained =
        listed_at == kNever && at(place.position).active().value_or(snapshot.version) != snapshot.version;
    return is_unexplained ? kNever : from;
}

}  // namespace fulmar::sequencer
