/// A sequencer that lives long enough to purge its log. Replicas lose their folders, applications join and
/// retire, a member is replaced, and a backup runs. Then the cluster may be recovered from one member, or
/// restored from the backup.
///
/// Its clocks are slower and its troubles rarer than in sequencer_world.h, because a leader releases log only
/// after a second in office. What must hold: history_oracle.h; in the end every input has one answer, and all
/// replicas and the backup have caught up. threads: one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "tests/sim/sealed/sealed_counts.h"

namespace fulmar::sim {

enum class HistoryCount : std::uint8_t {
    kKept,
    kReleased,
    kPurged,
    kStartedFromMembers,
    kAllFoldersLost,
    kStandbyDiverged,
    kJoinedLate,
    kRetired,
    kUpgraded,
    kReplaced,
    kFound,
    kGone,
    kBackupReached,
    kBackupKilled,
    kRecovered,
    kRestored,
    kBatchShortened,
    kOtherHistory,
    kBookmarkCut,
    // Only the worlds of together_world.h have the rest.
    kGrownFromOne,
    kSlowDisks,
    kAdded,
    kRemoved,
    kCutOff,
    kSyncFailed,
    kSwitchedInPlace,
    kHandedOver,
    kHandOverCancelled,
    kSkipped,
    kPruned,
    kRestorableChecked,
    kLiveChecked,
    kEndChecked,
    kReadBesideRemoved,
    kMoved,
    kTakenOver,
    kTakenOverInMove,
    kKeptPromoted,
    kKeptRefused,
    kOldCopyKept,
    kWentBack,
    kOldZoneReturned,
    kDeniedZoneSuspended,
    kTakeoverInterrupted,
    kRivalsSuspended,
    kWriterAwaited,
    kCount,
};
inline constexpr std::size_t kHistoryCounts = static_cast<std::size_t>(HistoryCount::kGrownFromOne);
inline constexpr std::size_t kTogetherCounts = static_cast<std::size_t>(HistoryCount::kCount);
inline constexpr std::array<std::string_view, kTogetherCounts> kHistoryCountNames{"application_snapshot_kept",
    "log_released", "log_purged", "started_from_members", "all_folders_lost", "standby_diverged",
    "joined_late", "retired", "upgraded", "member_replaced", "place_found", "place_gone", "backup_reached",
    "backup_killed", "recovered", "restored", "batch_shortened", "told_other_history", "bookmark_cut",
    "grown_from_one", "slow_disks", "member_added", "member_removed", "member_cut_off",
    "restarted_after_failed_sync", "switched_in_place", "handed_over", "hand_over_cancelled", "skipped",
    "pruned", "restorable_checked", "live_checked", "end_checked", "read_beside_removed", "moved",
    "taken_over", "taken_over_in_move", "kept_member_promoted", "kept_member_refused", "old_copy_kept",
    "went_back_to_usable_copy", "old_zone_returned", "denied_zone_suspended", "takeover_interrupted",
    "rivals_suspended", "writer_awaited"};

struct HistoryWorldResult {
    std::uint64_t hash = 0;
    std::uint64_t steps = 0;
    std::array<std::uint64_t, kTogetherCounts> counts{};
    std::string failure;  ///< empty: passed

    void count(HistoryCount what) { ++counts[static_cast<std::size_t>(what)]; }
};

[[nodiscard]] HistoryWorldResult run_history_world(std::uint64_t seed, bool verbose, SealedCounts* sealed);
[[nodiscard]] HistoryWorldResult run_together_world(std::uint64_t seed, bool verbose = false);

}  // namespace fulmar::sim
