#include "sequencer/retention/thinning.h"

#include <algorithm>
#include <vector>

#include "sequencer/retention/accepted_starts.h"
#include "sequencer/retention/starts.h"

namespace fulmar::sequencer {

const KeptSnapshot* next_to_drop(const RetentionInputs& inputs, const ClaimedApplication& application) {
    if (application.snapshots.empty() || inputs.is_disputed(application)) {
        return nullptr;
    }
    const std::vector<KeptSnapshot>& all = application.snapshots;
    const std::optional<std::uint32_t> required = required_version(inputs, application);
    const std::int64_t start = required ? start_of(inputs, application, *required) : -1;
    const auto may_go = [start](const KeptSnapshot& each) { return each.place.position != start; };
    if (may_go(all.front()) && all.front().place.position < inputs.begin) {
        return &all.front();
    }
    if (all.size() > kApplicationSnapshotsMax) {
        const auto oldest = std::ranges::find_if(all, may_go);
        return oldest == all.end() ? nullptr : &*oldest;
    }
    std::vector<std::size_t> older;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const auto later = std::span(all).subspan(i + 1);
        const auto is_held = [&inputs](const KeptSnapshot& each) { return !inputs.is_lost(each); };
        if (!is_held(all[i]) && std::ranges::any_of(later, is_held)) {
            return &all[i];
        }
        const auto is_successor = [&](const KeptSnapshot& each) {
            return each.version == all[i].version && is_held(each);
        };
        if (std::ranges::count_if(later, is_successor) >= 2 && may_go(all[i]) &&
            (inputs.limits.at_reserve || !is_accepted_start(inputs, application, all[i]))) {
            older.push_back(i);
        }
    }
    if (older.empty()) {
        return nullptr;
    }
    const bool is_room_short = inputs.limits.limited_by || inputs.limits.at_reserve;
    if (is_room_short || all[older.front()].place.position < inputs.released) {
        return &all[older.front()];
    }
    if (older.size() <= kOlderSnapshotsMax) {
        return nullptr;
    }
    // The oldest one stays. Of the others, the one goes that leaves the smallest gap for its age.
    const auto loss = [&](std::size_t i) {
        const std::int64_t gap = all[i + 1].place.position - all[i - 1].place.position;
        return static_cast<double>(gap) /
               static_cast<double>(std::max(inputs.end - all[i].place.position, std::int64_t{1}));
    };
    return &all[*std::ranges::min_element(older.begin() + 1, older.end(), {}, loss)];
}

const KeptSnapshot* next_replaced(const RetentionInputs& inputs, const ClaimedApplication& application) {
    const std::uint32_t version =
        required_version(inputs, application).value_or(application.active_version());
    const std::int64_t start = start_of(inputs, application, version);
    const auto found = std::ranges::find_if(application.snapshots, [&](const KeptSnapshot& each) {
        return each.version == version && each.place.position < start &&
               !is_accepted_start(inputs, application, each);
    });
    return found == application.snapshots.end() ? nullptr : &*found;
}

}  // namespace fulmar::sequencer
