// The backup is pruned while it runs, and must keep the promises of its list.
#include <algorithm>
#include <string>

#include "backup/prune.h"
#include "backup/restore_survey.h"
#include "tests/sim/together/together_world.h"

namespace fulmar::sim {

void TogetherWorld::prune() {
    OpenDisk disk(backup_disks_.back(), draws_.next());
    backup::CatalogLoad load(disk.hub);
    run_tool({&disk}, [&](Instant) { return load.poll(), load.is_done(); });
    if (!is_fine("prune", load.error())) {
        return;
    }
    backup::Catalog& catalog = load.catalog();
    check_restorable(disk, catalog);
    const std::int64_t now_ns = SimClock::true_epoch_ns(time_);
    const Duration kept = milliseconds(draws_.chance(0.5) ? 0 : draws_.between(0, 2'000));
    const backup::PrunePlan plan = backup::plan_prune(catalog, {.keep_from_ns = now_ns - kept.ns});
    if (!plan.pruning || verdict_.failed()) {
        return;
    }
    const bool was_restorable = std::ranges::any_of(catalog.stretches(), restores_required);
    backup::Prune job(disk.hub, catalog, plan, load.pruned_names(), now_ns);
    run_tool({&disk}, [&](Instant) { return job.poll(), job.is_done(); });
    if (!is_fine("prune", job.error())) {
        return;
    }
    verdict_.note("the backup is pruned up to index " + std::to_string(plan.pruning->end.index));
    result_.count(HistoryCount::kPruned);
    const backup::Catalog left = list_backup();
    if (was_restorable && std::ranges::none_of(left.stretches(), restores_required)) {
        return verdict_.fail("a pruning has lost the required application");
    }
    check_restorable(disk, left);
}

void TogetherWorld::check_cut_hand_overs() {
    run_for(seconds(1));  // The backup learns of a snapshot within half of that.
    await("the backup has the hand-over", [this, wanted = oracle_.index()] {
        const auto* life = static_cast<const BackupLife*>(backup_->life());
        return life != nullptr && life->index() >= wanted;
    });
    const backup::Catalog catalog = list_backup();
    const sequencer::ClaimedApplication* engine = oracle_.claims().find(HistoryOracle::kRequired);
    if (verdict_.failed() || engine == nullptr) {
        return;
    }
    OpenDisk disk(backup_disks_.back(), draws_.next());
    check_restorable(disk, catalog);
    for (const sequencer::RuleChange& change : engine->rules.changes()) {
        if (!change.is_parked) {
            continue;
        }
        backup::RestoreSurvey survey(disk.hub, catalog, {.to = {backup::Bound::Kind::kNumber, change.index}});
        run_tool({&disk}, [&](Instant) { return survey.poll(), survey.is_done(); });
        for (const backup::ApplicationSnapshot& listed : survey.plan().application_snapshots) {
            if (listed.kept.version == change.to && listed.kept.place.index == change.index) {
                verdict_.fail("a restore to index " + std::to_string(change.index) + " lists " +
                              listed.kept.file_name() + ", and cuts off the hand-over that has made it");
            }
        }
    }
}

/// Plans restores to both ends of each range, and to an index between. restore() carries such a plan out.
void TogetherWorld::check_restorable(OpenDisk& disk, const backup::Catalog& catalog) {
    const auto warning_of = [&](const backup::Stretch& stretch, const backup::RestoreRequest& request) {
        backup::RestoreSurvey survey(disk.hub, catalog, request);
        run_tool({&disk}, [&](Instant) { return survey.poll(), survey.is_done(); });
        if (is_fine("a restore to an index that is called restorable", survey.error())) {
            for (const std::string& warning : survey.plan().warnings) {
                const auto is_subject = [&](const auto& each) {
                    return warning.starts_with("'" + each.name + "'");
                };
                if (std::ranges::none_of(stretch.lacking, is_subject)) {
                    return warning;
                }
            }
        }
        return std::string();
    };
    for (const backup::Stretch& stretch : catalog.stretches()) {
        if (!restores_required(stretch) || stretch.end.index == 0) {
            continue;
        }
        const std::uint64_t first =
            std::max<std::uint64_t>(stretch.restorable_from.value_or(stretch.end).index, 1);
        const std::uint64_t last = stretch.end.index;
        for (const std::uint64_t index : {first, first + draws_.below(last - first + 1), last}) {
            const backup::Bound to{backup::Bound::Kind::kNumber, index};
            // An optional application whose claim had given way needs `--from`, as the warning says.
            if (!warning_of(stretch, {.to = to}).empty()) {
                if (const std::string warning =
                        warning_of(stretch, {.to = to, .from = {backup::Bound::Kind::kNumber, 0}});
                    !warning.empty()) {
                    verdict_.fail("a restore to index " + std::to_string(index) +
                                  ", which is called restorable, warns: " + warning);
                }
            }
            result_.count(HistoryCount::kRestorableChecked);
        }
    }
}

}  // namespace fulmar::sim
