#include "sequencer/order/rebuild.h"

#include <algorithm>

namespace fulmar::sequencer {

std::vector<RebuildStart> find_starts(const ClaimedApplication& application, const Stock& stock) {
    // Some build can replay across each switch in place, but none across a hand-over.
    const auto reaches_end = [&](const Place& place) {
        return place.position >= stock.log_begin && place.position <= stock.log_end &&
               application.rules.can_replay({0, UINT32_MAX}, place.position);
    };
    std::vector<RebuildStart> starts;
    if (reaches_end(application.first)) {
        starts.push_back({application.first});
    }
    for (const KeptSnapshot& each : application.snapshots) {
        if (reaches_end(each.place) && application.rules.admits(each) &&
            (!stock.holds || stock.holds(each))) {
            starts.push_back({each.place, each});
        }
    }
    return starts;
}

bool lacks_start(std::span<const ClaimedApplication> applications, const Stock& whole, const Stock& stock) {
    // A leader would purge the log before that.
    const Stock kept{std::max(stock.log_begin, whole.log_begin), stock.log_end, stock.holds};
    return std::ranges::any_of(applications, [&](const ClaimedApplication& each) {
        return each.role == ReplicaRole::kWriter && !each.rules.is_optional() &&
               find_starts(each, kept).empty() && !find_starts(each, whole).empty();
    });
}

std::optional<RebuildStart> best_start(std::span<const RebuildStart> starts, std::uint32_t version) {
    if (starts.empty()) {
        return std::nullopt;
    }
    const auto suited = std::find_if(
        starts.rbegin(), starts.rend(), [version](const RebuildStart& each) { return each.suits(version); });
    return suited != starts.rend() ? *suited : starts.back();
}

std::optional<RuleChange> undoing_of(const Rules& rules) {
    const RuleChange* last = rules.last_switch();
    if (last == nullptr || !last->is_switch()) {
        return std::nullopt;
    }
    return RuleChange{ChangeKind::kAbandoned, last->to, last->from, last->index, last->position, INT64_MAX};
}

std::optional<RebuildStart> start_after(
    const RuleChange& undoing, ClaimedApplication application, const Stock& stock, VersionRange build) {
    application.rules.apply(undoing);
    const std::optional<RebuildStart> best = best_start(find_starts(application, stock), undoing.to);
    return best && best->suits(undoing.to) && application.rules.can_replay(build, best->place.position)
               ? best
               : std::nullopt;
}

bool loses_last_start(
    std::span<const RebuildStart> before, std::span<const RebuildStart> after, std::uint32_t version) {
    const std::optional<RebuildStart> had = best_start(before, version);
    const std::optional<RebuildStart> left = best_start(after, version);
    return had && (!left || (had->suits(version) && !left->suits(version)));
}

}  // namespace fulmar::sequencer
