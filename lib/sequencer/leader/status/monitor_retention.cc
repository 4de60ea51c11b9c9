// The counters about the log that a sequencer keeps.
#include <algorithm>
#include <map>
#include <string>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "sequencer/leader/status/monitor.h"

namespace fulmar::sequencer {
namespace {

/// What the counters say about one name.
struct HolderFacts {
    std::int64_t bytes = 0;
    std::int64_t snapshot_bytes = -1;
    ClaimState claim = ClaimState::kFine;
    SnapshotsState snapshots = SnapshotsState::kFine;
};

void note_alarm(HolderFacts& facts, RetentionAlarmKind kind) {
    switch (kind) {
        case RetentionAlarmKind::kHalf: facts.claim = std::max(facts.claim, ClaimState::kHalf); break;
        case RetentionAlarmKind::kFourFifths:
            facts.claim = std::max(facts.claim, ClaimState::kFourFifths);
            break;
        case RetentionAlarmKind::kLost: facts.claim = std::max(facts.claim, ClaimState::kLost); break;
        case RetentionAlarmKind::kFull: facts.claim = ClaimState::kFull; break;
        case RetentionAlarmKind::kSnapshotFailed: facts.snapshots = SnapshotsState::kFailing; break;
        case RetentionAlarmKind::kUnusable: facts.snapshots = SnapshotsState::kUnusable; break;
        case RetentionAlarmKind::kDisputed: facts.snapshots = SnapshotsState::kDisputed; break;
        case RetentionAlarmKind::kDoubted: facts.snapshots = SnapshotsState::kDoubted; break;
        default: break;  // The others are about nobody.
    }
}

/// If there are too many names, those with an alarm come first, and then those that hold most.
std::map<std::string, HolderFacts> holder_facts(const RetentionView& view, bool of_backups) {
    std::map<std::string, HolderFacts> all;
    HolderFacts not_shown;
    const auto facts_of = [&](const std::string& name) -> HolderFacts& {
        const std::string shown = name_in_counter(name);
        return !name.empty() && (all.size() < kHoldersShownMax || all.contains(shown)) ? all[shown]
                                                                                       : not_shown;
    };
    for (const RetentionAlarm& alarm : view.alarms) {
        note_alarm(alarm.is_of_backup == of_backups ? facts_of(alarm.name) : not_shown, alarm.kind);
    }
    for (const LogHolder& holder : view.holders) {
        const bool is_backup = holder.kind == HolderKind::kBackup;
        HolderFacts& facts = is_backup == of_backups ? facts_of(holder.name) : not_shown;
        facts.bytes = std::max(facts.bytes, holder.bytes);
    }
    for (const ApplicationRetention& application : view.applications) {
        if (!of_backups && !application.snapshots.empty()) {
            facts_of(application.name).snapshot_bytes =
                static_cast<std::int64_t>(application.snapshots.front().length);
        }
    }
    return all;
}

}  // namespace

void Monitor::update_retention(const RetentionView& view) {
    const auto is_raised = [&view](RetentionAlarmKind kind) {
        return std::ranges::count(view.alarms, kind, &RetentionAlarm::kind) > 0 ? 1 : 0;
    };
    set(totals_, counter_type::kOldestIndex, "oldest index",
        static_cast<std::int64_t>(view.oldest.index + 1));
    set(totals_, counter_type::kTimeKeptMs, "time kept ms", view.time_kept.ns / milliseconds(1).ns);
    set(totals_, counter_type::kRetentionShortened, "retention shortened",
        is_raised(RetentionAlarmKind::kShortened));
    set(totals_, counter_type::kDiskAtReserve, "disk at reserve", is_raised(RetentionAlarmKind::kReserve));
    set(totals_, counter_type::kSnapshotsLacking, "snapshots lacking",
        is_raised(RetentionAlarmKind::kSnapshotsLacking));
    set(totals_, counter_type::kSourceIds, "source ids", std::ssize(applied_.sources()));

    const auto backups = leads_ ? holder_facts(view, true) : std::map<std::string, HolderFacts>();
    std::erase_if(backups_, [&backups](const auto& each) { return !backups.contains(each.first); });
    for (const auto& [name, facts] : backups) {
        static_assert(
            static_cast<int>(ClaimState::kLost) == static_cast<int>(cluster::BackupClaimState::kLost));
        Subject& subject = backups_[name];
        subject.name = name;
        set(subject, cluster::counter_type::kBackupClaimBytes, "backup claim bytes", facts.bytes);
        set(subject, cluster::counter_type::kBackupClaimState, "backup claim state",
            static_cast<std::int64_t>(facts.claim));
    }

    const auto all = leads_ ? holder_facts(view, false) : std::map<std::string, HolderFacts>();
    std::erase_if(holders_, [&all](const auto& each) { return !all.contains(each.first); });
    for (const auto& [name, facts] : all) {
        Subject& subject = holders_[name];
        subject.name = name;
        set(subject, counter_type::kClaimBytes, "claim bytes", facts.bytes);
        set(subject, counter_type::kClaimState, "claim state", static_cast<std::int64_t>(facts.claim));
        set(subject, counter_type::kSnapshotsState, "snapshots state",
            static_cast<std::int64_t>(facts.snapshots));
        set(subject, counter_type::kSnapshotBytes, "snapshot bytes", facts.snapshot_bytes);
    }
}

}  // namespace fulmar::sequencer
