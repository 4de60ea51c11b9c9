#include "backup/prune_plan.h"

#include <algorithm>
#include <map>
#include <set>

namespace fulmar::backup {
namespace {

/// Whether a restore in this stretch can bring the application back.
bool restores(const Stretch& stretch, const ApplicationFacts& application) {
    return stretch.base && application.first.position <= stretch.end.position &&
           std::ranges::find(stretch.lacking, application.id, &ApplicationFacts::id) == stretch.lacking.end();
}

/// Returns the name of an application that would be lost, to stretch number `at` or to the whole backup, if
/// only `rest` were left of that stretch and nothing of the earlier ones.
std::optional<std::string> lost_application(
    std::span<const Stretch> stretches, std::size_t at, const Stretch& rest) {
    for (const ApplicationFacts& application : rest.lacking) {
        const auto has_it = [&](const Stretch& each) { return restores(each, application); };
        const bool is_lost =
            has_it(stretches[at]) || (std::ranges::any_of(stretches.first(at), has_it) &&
                                         std::ranges::none_of(stretches.subspan(at + 1), has_it));
        // Without snapshots it would hold the whole log for ever. The members give up on it too.
        if (is_lost && application.takes_snapshots) {
            return application.name;
        }
    }
    return std::nullopt;
}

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

std::vector<FileEntry> bases_from(const Catalog& catalog, const MemberSnapshot& cut) {
    std::vector<FileEntry> bases{cut.file};
    std::set<sequencer::ApplicationId> seen;
    for (const ApplicationSnapshot& each : catalog.application_snapshots()) {
        if (each.kept.place.position >= cut.place.position && !catalog.is_withdrawn(each.kept) &&
            seen.insert(each.kept.application).second) {
            bases.push_back(each.file);
        }
    }
    return bases;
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
    const auto restorable =
        std::ranges::find_if(stretches, [](const Stretch& each) { return each.base.has_value(); });
    plan.restorable_from = restorable == stretches.end() ? std::nullopt : restorable->restorable_from;

    std::uint64_t first_kept = 0;
    const MemberSnapshot* chosen = nullptr;
    std::size_t at = 0;
    for (const MemberSnapshot& cut : catalog.member_snapshots()) {
        while (at < stretches.size() && stretches[at].end.position < cut.place.position) {
            ++at;
        }
        if (at == stretches.size() || cut.place.position < stretches[at].begin.position) {
            continue;
        }
        const Stretch rest = catalog.stretch_from(stretches[at], cut.place.position);
        // A cut at the beginning of a stretch loses only the earlier stretches.
        const std::int64_t lost_until_ns = cut.place.position == stretches[at].begin.position && at > 0
                                               ? stretches[at - 1].end.time_ns
                                               : rest.restorable_from.value_or(cut.place).time_ns;
        const bool is_wanted = (limits.keep_from_ns && lost_until_ns <= *limits.keep_from_ns) ||
                               (limits.length_max && plan.length_left > *limits.length_max);
        if (!is_wanted) {
            continue;
        }
        const std::optional<std::string> lost = lost_application(stretches, at, rest);
        plan.held_by = lost.value_or("");
        // Snapshots that were copied before their log can keep it in the chain. They then stay too, since the
        // log is of little use without them.
        if (const std::uint64_t needed = first_needed(catalog, cut.place.position);
            !lost && pieces_before(catalog, needed) > pieces_before(catalog, first_kept)) {
            first_kept = needed;
            chosen = &cut;
            plan.length_left = length_from[first_kept - links.front().number];
        }
    }
    if (chosen != nullptr) {
        plan.bases = bases_from(catalog, *chosen);
        list_removals(catalog, first_kept, plan);
        Catalog left = catalog;
        left.forget_before(first_kept);
        plan.restorable_from = plan_prune(left, {}).restorable_from;
    }
    return plan;
}

}  // namespace fulmar::backup
