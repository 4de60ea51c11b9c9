/// What the worlds of bugs_world.h have drawn, and which ways out they have taken. threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/world.h"

namespace fulmar::sim {

enum class BugCount : std::uint8_t {
    // These follow the order of Harm.
    kThrew,
    kDied,
    kHung,
    kKilledOnce,
    kLackedMemory,
    kForgot,
    kAnsweredOtherwise,
    kAnsweredMore,
    kShowedDrift,

    kDrifted,
    kOutvotedEnded,
    kQuickStarted,
    kRolledBack,
    kReadAhead,
    kParked,
    kCheckPassed,
    kCheckFailed,
    kContinued,
    kHungProcessKilled,
    kBuildCorrected,
    kMessageSkipped,
    kTimerSkipped,
    kAccepted,
    kSwitchedInPlace,
    kHandedOver,
    kSwitchedWhereParked,
    kSwitchUndone,
    kLeaderKilled,
    kHostRestarted,
    kReleased,
    kPurged,
    kMembersChanged,
    kRecovered,
    kRestored,
    kHalted,
    kRestoredToFault,
    kHeldEven,
    kOutputChecked,
    kCount,
};
inline constexpr auto kBugCountNames = std::to_array<std::string_view>({"threw", "died", "hung",
    "killed_once", "lacked_memory", "snapshot_forgot", "answered_otherwise", "answered_more", "showed_drift",
    "drifted", "outvoted_ended", "quick_started", "rolled_back", "read_ahead", "parked", "check_passed",
    "check_failed", "continued", "hung_process_killed", "build_corrected", "message_skipped", "timer_skipped",
    "divergence_accepted", "switched_in_place", "handed_over", "switched_where_parked", "switch_undone",
    "leader_killed", "host_restarted", "log_released", "log_purged", "members_changed", "recovered",
    "restored", "halted", "restored_to_fault", "held_even", "output_checked"});
static_assert(kBugCountNames.size() == static_cast<std::size_t>(BugCount::kCount));

struct BugCounts {
    Counts all;

    void add(BugCount what, std::uint64_t by = 1) { all.values[static_cast<std::size_t>(what)] += by; }
};

[[nodiscard]] RunResult run_bugs_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
