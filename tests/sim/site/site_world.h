/// A site's life. The real folder, planner and installer work on models of machines and of a cluster, while
/// an operator changes the site, and lines, disks and machines fail.
///
/// What must hold:
/// 1. Once faults end, one deploy converges, and the next plan is empty.
/// 2. Status 0 means that files and processes match, apart from listed restarts.
/// 3. No generation or denial goes back, and a denial reaches every machine that answers.
/// 4. No step but a restore's costs three voters their quorum or their last replica.
/// 5. No log or backup is lost, no member gets its restored log twice, and only one history has a quorum.
/// 6. Nobody can read another's secret.
/// 7. A dry run changes nothing.
/// 8. Each host's port has its own address, and no hand edit is lost without a refusal.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

inline constexpr auto kSiteCountNames =
    std::to_array<std::string_view>({"deploy_passed", "deploy_refused", "deploy_failed", "partial_deploy",
        "install", "dry_run", "rival_deploy", "superseded", "folder_lost", "verb", "hand_edit",
        "edit_refused", "denial", "line_broken", "power_cut", "deploy_killed", "machine_away", "disk_full",
        "disk_lost", "all_disks_lost", "founded_by_deploy", "founded_by_hand", "file_damaged", "host_added",
        "host_removed", "bad_build", "member_restarted", "restart_listed", "log_placed", "member_replaced",
        "backup_set_aside", "recovery", "standby_added", "zone_moved", "zone_took_over"});

[[nodiscard]] RunResult run_site_world(std::uint64_t seed, bool verbose);

}  // namespace fulmar::sim
