#include "backup/prune_plan.h"

#include <algorithm>
#include <map>

#include "backup/eras.h"
#include "base/assert.h"

namespace fulmar::backup {
namespace {

/// Tells what a cut would cost one application.
class PruneStake {
  public:
    PruneStake(
        const Catalog& catalog, const KnownApplication& application, std::span<const Stretch> stretches)
        : application_(application), rules_(application.rules.at(INT64_MAX)) {
        for (const Stretch& stretch : stretches) {
            std::vector<Era>& eras = eras_.emplace_back(eras_of(catalog, application, stretch));
            std::erase_if(eras, [](const Era& each) { return each.starts.empty(); });
        }
    }

    [[nodiscard]] const std::string& name() const { return application_.facts.name; }

    // Each of these is about a cut at `position`, which lies in stretch number `at`.

    /// Whether that stretch or the whole backup would lose its newest state of the application.
    [[nodiscard]] bool forbids(std::size_t at, std::int64_t position) const {
        // Without snapshots it holds the whole log. The members do that only for a required application too.
        const bool gives_way =
            !application_.facts.takes_snapshots && (!application_.facts.is_required || rules_.is_optional());
        if (gives_way || application_.retired_by <= position) {
            return false;
        }
        // If an open hand-over succeeds, only the snapshot at its beginning is of use.
        if (const sequencer::RuleChange* open = rules_.hand_over();
            open != nullptr && open->position < position) {
            return true;
        }
        if (eras_[at].empty()) {
            const auto restores = [](const std::vector<Era>& eras) { return !eras.empty(); };
            return std::ranges::any_of(std::span(eras_).first(at), restores) &&
                   std::ranges::none_of(std::span(eras_).subspan(at), restores);
        }
        const Era& last = eras_[at].back();
        return loses_last_start(last.starts, last.starts_from(position), last.version);
    }

    /// Returns the time until which restores would lose the application, or 0. The loss of its newest state
    /// does not count here, since forbids() decides about that.
    [[nodiscard]] std::int64_t lost_until_ns(std::size_t at, std::int64_t position) const {
        if (eras_[at].empty() || application_.retired_by <= position ||
            eras_[at].back().starts_from(position).empty()) {
            return 0;
        }
        std::int64_t time_ns = 0;
        for (const Era& era : eras_[at]) {
            const auto left = era.starts_from(position);
            if (era.last_position >= position && left.size() < era.starts.size()) {
                time_ns = std::max(time_ns, (left.empty() ? era.end : left.front().place).time_ns);
            }
        }
        return time_ns;
    }

    /// Adds the oldest snapshot that is left for each era.
    void add_bases(
        const Catalog& catalog, std::size_t at, std::int64_t position, std::vector<FileEntry>& bases) const {
        for (const std::vector<Era>& eras : std::span(eras_).subspan(at)) {
            for (const Era& era : eras) {
                const auto left = era.starts_from(position);
                const auto suited = std::ranges::find_if(
                    left, [&](const sequencer::RebuildStart& each) { return each.suits(era.version); });
                const auto oldest =
                    left.empty() ? std::nullopt : (suited != left.end() ? *suited : left.front()).snapshot;
                if (oldest && bases.back() != catalog.find(*oldest)->file) {
                    bases.push_back(catalog.find(*oldest)->file);
                }
            }
            if (!eras.empty()) {
                return;
            }
        }
    }

  private:
    const KnownApplication& application_;
    sequencer::Rules rules_;              // the newest
    std::vector<std::vector<Era>> eras_;  // for each stretch, those that have a start
};

/// Returns the first manifest that a restore from the member's snapshot at `position` may need.
std::uint64_t first_needed(const Catalog& catalog, std::int64_t position) {
    const auto& pieces = catalog.pieces();
    // The last piece says where the log goes on.
    std::uint64_t first = std::partition_point(pieces.begin(), pieces.end() - 1, [&](const Piece& each) {
        return each.end.position <= position;
    })->manifest;
    for (const auto& each : catalog.member_snapshots()) {
        first = each.place.position >= position ? std::min(first, each.manifest) : first;
    }
    for (const auto& each : catalog.application_snapshots()) {
        first = each.kept.place.position >= position ? std::min(first, each.manifest) : first;
    }
    return first;
}

std::ptrdiff_t pieces_before(const Catalog& catalog, std::uint64_t manifest) {
    const auto& pieces = catalog.pieces();
    return std::ranges::lower_bound(pieces, manifest, {}, &Catalog::Listed<Piece>::manifest) - pieces.begin();
}

void list_removals(const Catalog& catalog, std::uint64_t first_kept, PrunePlan& plan) {
    Pruning pruning{.first_removed = catalog.links().front().number, .first_kept = first_kept};
    std::map<std::uint64_t, const FileEntry*> files;
    const auto gather = [&](const auto& listed) {
        for (const auto& each : listed) {
            if (each.manifest < first_kept) {
                files.emplace(each.manifest, &each.file);
            }
        }
    };
    gather(catalog.pieces());
    gather(catalog.member_snapshots());
    gather(catalog.application_snapshots());
    pruning.begin = pruning.end = catalog.pieces().front().begin;
    for (const auto& each : catalog.pieces()) {
        pruning.end = each.manifest < first_kept ? each.end : pruning.end;
    }
    for (const Catalog::Link& link : std::span(catalog.links()).first(first_kept - pruning.first_removed)) {
        if (const auto file = files.find(link.number); file != files.end()) {
            plan.names.push_back(file->second->name);
        }
        plan.names.push_back(manifest_name(link.number));
        pruning.length += link.length;
        pruning.last_removed = link.hash;
    }
    pruning.files = files.size();
    plan.pruning = pruning;
}

std::optional<Place> oldest_restorable(const std::vector<Stretch>& stretches) {
    const auto first =
        std::ranges::find_if(stretches, [](const Stretch& each) { return each.base.has_value(); });
    return first == stretches.end() ? std::nullopt : first->restorable_from;
}

}  // namespace

PrunePlan plan_prune(const Catalog& catalog, const PruneLimits& limits) {
    PrunePlan plan;
    const std::vector<Catalog::Link>& links = catalog.links();
    std::vector<std::uint64_t> length_from(links.size() + 1);
    for (std::size_t at = links.size(); at-- > 0;) {
        length_from[at] = length_from[at + 1] + links[at].length;
    }
    plan.length_left = length_from.front();
    const std::vector<Stretch> stretches = catalog.stretches();
    plan.restorable_from = oldest_restorable(stretches);
    std::vector<PruneStake> stakes;
    stakes.reserve(catalog.applications().size());
    for (const auto& [id, application] : catalog.applications()) {
        stakes.emplace_back(catalog, application, stretches);
    }

    std::uint64_t first_kept = 0;
    const MemberSnapshot* chosen = nullptr;
    std::size_t chosen_at = 0;
    std::size_t at = 0;
    for (const MemberSnapshot& cut : catalog.member_snapshots()) {
        while (at < stretches.size() && stretches[at].end.position < cut.place.position) {
            ++at;
        }
        if (at == stretches.size() || cut.place.position < stretches[at].begin.position) {
            continue;
        }
        // A cut at the beginning of a stretch loses only the earlier stretches.
        std::int64_t lost_until_ns = cut.place.position == stretches[at].begin.position && at > 0
                                         ? stretches[at - 1].end.time_ns
                                         : cut.place.time_ns;
        for (const PruneStake& stake : stakes) {
            lost_until_ns = std::max(lost_until_ns, stake.lost_until_ns(at, cut.place.position));
        }
        const bool is_wanted = (limits.keep_from_ns && lost_until_ns <= *limits.keep_from_ns) ||
                               (limits.length_max && plan.length_left > *limits.length_max);
        if (!is_wanted) {
            continue;
        }
        const auto holder = std::ranges::find_if(
            stakes, [&](const PruneStake& each) { return each.forbids(at, cut.place.position); });
        if (holder != stakes.end()) {
            plan.held_by = plan.held_by.empty() ? holder->name() : plan.held_by;
            continue;
        }
        plan.held_by.clear();
        // Snapshots that were copied before their log can keep it in the chain. They then stay too, since the
        // log is of little use without them.
        if (const std::uint64_t needed = first_needed(catalog, cut.place.position);
            pieces_before(catalog, needed) > pieces_before(catalog, first_kept)) {
            first_kept = needed;
            chosen = &cut;
            chosen_at = at;
            plan.length_left = length_from[first_kept - links.front().number];
        }
    }
    if (chosen != nullptr) {
        plan.bases = {chosen->file};
        for (const PruneStake& stake : stakes) {
            stake.add_bases(catalog, chosen_at, chosen->place.position, plan.bases);
        }
        list_removals(catalog, first_kept, plan);
        Catalog left = catalog;
        left.forget_before(first_kept);
        FULMAR_ASSERT(!left.pieces().empty(), "the last piece stays, since it says where the log goes on");
        const MemberSnapshot* base = left.member_snapshot_from(chosen->place.position);
        FULMAR_ASSERT(base != nullptr && base->place.position == chosen->place.position,
            "the snapshot at the cut stays");
        plan.restorable_from = oldest_restorable(left.stretches());
    }
    return plan;
}

}  // namespace fulmar::backup
