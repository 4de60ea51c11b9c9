#include "sequencer/order/rules.h"

#include <algorithm>

namespace fulmar::sequencer {
namespace {

/// Whether a switch, or the end of one, may have been unknown to the replica that had this state.
bool is_overtaken(const RuleChange& change, std::uint32_t version, const Place& place) {
    const bool is_undone = change.kind == ChangeKind::kBegun || change.kind == ChangeKind::kCancelled ||
                           (change.kind == ChangeKind::kDone && change.is_abandoned);
    const bool is_beyond =
        place.index > change.index || (place.position > change.position && version != change.to);
    return (is_undone && change.hands_over(version, place)) ||
           (change.reaches_back() && is_beyond && place.position <= change.logged_at);
}

}  // namespace

std::string RuleChange::text() const {
    const std::string versions = "from version " + std::to_string(from) + " to " + std::to_string(to) +
                                 " after index " + std::to_string(index) +
                                 (is_parked ? ", where it was parked" : "");
    switch (kind) {
        case ChangeKind::kAdopted: return "is written by version " + std::to_string(to);
        case ChangeKind::kInPlace: return "switches in place " + versions;
        case ChangeKind::kBegun: return "begins to hand over " + versions;
        case ChangeKind::kDone: return "has handed over " + versions;
        case ChangeKind::kCancelled: return "has cancelled the hand-over " + versions;
        case ChangeKind::kSkipped: return "skips index " + std::to_string(index);
        case ChangeKind::kOptional: return "is optional";
        case ChangeKind::kRequired: return "is required";
        case ChangeKind::kTimerSkipped:
            return "skips timer " + std::to_string(number()) + " at index " + std::to_string(index);
        case ChangeKind::kAccepted: return "keeps its answers up to index " + std::to_string(index);
        case ChangeKind::kAbandoned: return "goes back " + versions;
        default: return "changes in an unknown way";
    }
}

void Rules::apply(const RuleChange& change) {
    std::erase_if(changes_, [kind = change.kind](const RuleChange& each) {
        switch (each.kind) {
            case ChangeKind::kAdopted: return kind == ChangeKind::kAdopted;
            case ChangeKind::kBegun:
                return kind == ChangeKind::kBegun || kind == ChangeKind::kDone ||
                       kind == ChangeKind::kCancelled;
            case ChangeKind::kOptional: return kind == ChangeKind::kOptional || kind == ChangeKind::kRequired;
            default: return false;
        }
    });
    if (change.kind == ChangeKind::kRequired) {
        return;
    }
    for (RuleChange& each : changes_) {
        each.is_abandoned |=
            change.kind == ChangeKind::kAbandoned && each.is_switch() && each.position == change.position;
    }
    if (const RuleChange* oldest = change.kind == ChangeKind::kAdopted || change.kind == ChangeKind::kOptional
                                       ? nullptr
                                       : next_forgotten()) {
        changes_.erase(changes_.begin() + (oldest - changes_.data()));
    }
    changes_.push_back(change);
}

const RuleChange* Rules::next_forgotten() const {
    const auto is_counted = [](const RuleChange& each) {
        return each.kind != ChangeKind::kAdopted && each.kind != ChangeKind::kOptional;
    };
    if (static_cast<std::size_t>(std::ranges::count_if(changes_, is_counted)) < kChangesMax) {
        return nullptr;
    }
    return &*std::ranges::find_if(
        changes_, [&](const RuleChange& each) { return is_counted(each) && &each != last_switch(); });
}

const RuleChange* Rules::last(ChangeKind kind) const {
    const auto found = std::ranges::find(changes_.rbegin(), changes_.rend(), kind, &RuleChange::kind);
    return found == changes_.rend() ? nullptr : &*found;
}

const RuleChange* Rules::last_switch() const {
    const auto found = std::ranges::find_if(changes_.rbegin(), changes_.rend(), &RuleChange::activates);
    return found == changes_.rend() ? nullptr : &*found;
}

std::optional<std::uint32_t> Rules::version_at(std::int64_t position) const {
    std::optional<std::uint32_t> version;
    for (const RuleChange& each : changes_) {
        if (each.is_switch() && position <= each.position) {
            return each.from;
        }
        if (each.activates() || each.kind == ChangeKind::kAdopted) {
            version = each.to;
        } else if (each.kind == ChangeKind::kBegun || each.kind == ChangeKind::kCancelled) {
            version = each.from;
        }
    }
    return version;
}

std::vector<std::uint64_t> Rules::skipped() const {
    std::vector<std::uint64_t> indexes;
    for (const RuleChange& each : changes_) {
        if (each.kind == ChangeKind::kSkipped) {
            indexes.push_back(each.index);
        }
    }
    std::ranges::sort(indexes);
    return indexes;
}

bool Rules::has_repairs() const {
    return std::ranges::any_of(
        changes_, [](const RuleChange& each) { return each.kind > ChangeKind::kRequired || each.is_parked; });
}

bool Rules::admits(std::uint32_t version, const Place& place) const {
    bool follows_switch = false;
    bool is_doubtful = false;
    for (const RuleChange& each : changes_) {
        const bool may_lack_skip =
            each.is_skip() && place.index >= each.index && place.position <= each.logged_at;
        // A snapshot that was taken for this change is later than the earlier changes, whatever its place.
        const bool is_taken_for_it =
            each.reaches_back() && each.kind == ChangeKind::kDone && each.hands_over_at(place);
        is_doubtful =
            (is_doubtful && !is_taken_for_it) || may_lack_skip || is_overtaken(each, version, place);
        follows_switch = follows_switch || (each.activates() && place.position > each.position);
    }
    // Before the first switch, older versions have answered alike.
    const std::uint32_t due = version_at(place.position).value_or(version);
    return !is_doubtful && (last_switch() == nullptr || version == due || (!follows_switch && version < due));
}

bool Rules::keeps(const KeptSnapshot& snapshot) const {
    const RuleChange* open = hand_over();
    const RuleChange* latest = last_switch();
    const bool leads_back = latest != nullptr && latest->is_parked && latest->from == snapshot.version &&
                            latest->hands_over_at(snapshot.place);
    return admits(snapshot) || leads_back ||
           (open != nullptr && open->hands_over(snapshot.version, snapshot.place));
}

bool Rules::can_replay(VersionRange build, std::int64_t position) const {
    return std::ranges::all_of(changes_, [&](const RuleChange& each) {
        return !each.is_switch() || position > each.position ||
               (each.kind == ChangeKind::kInPlace && build.has(each.from) && build.has(each.to));
    });
}

bool Rules::lets_write(std::uint32_t version, std::int64_t position) const {
    const auto is_unread_break = [position](const RuleChange& each) {
        return (each.reaches_back() || each.kind == ChangeKind::kDone || each.is_skip() || each.revives()) &&
               position <= each.logged_at;
    };
    return version_at(position).value_or(version) == version &&
           std::ranges::none_of(changes_, is_unread_break);
}

}  // namespace fulmar::sequencer
