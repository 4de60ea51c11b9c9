#include "cluster_member/backup_health.h"

#include <algorithm>

#include "base/printable.h"

namespace fulmar::cluster {

BackupHealth judge_backup(const BackupClaim& claim, const LogForBackups& log) {
    if (claim.position < log.begin) {
        return {claim.name, 0, BackupClaimState::kLost};
    }
    const std::int64_t bytes = std::max<std::int64_t>(log.end - claim.position, 0);
    return {claim.name, bytes,
        bytes > log.limit / 5 * 4 ? BackupClaimState::kFourFifths
        : bytes > log.limit / 2   ? BackupClaimState::kHalf
                                  : BackupClaimState::kFine};
}

std::string describe_backup(
    const BackupHealth& backup, const LogForBackups& log, std::span<const MemberAddress> members) {
    const std::string who = "backup '" + base::printable(backup.name) + "'";
    const std::string what =
        backup.state == BackupClaimState::kLost
            ? "this member has removed log that " + who + " lacks, so it will have a gap: "
            : who + " holds " + std::to_string(backup.bytes >> 10) +
                  " KiB of log, and its claim gives way at " + std::to_string(log.limit >> 10) +
                  " KiB (`backup-log-max`, or the room on the disk): ";
    return what + backup_remedy(backup.name, members);
}

std::string backup_remedy(std::string_view name, std::span<const MemberAddress> members) {
    std::string addresses;
    for (const MemberAddress& member : members) {
        addresses += (addresses.empty() ? "" : ",") + std::to_string(member.id) + "=" + member.ingress;
    }
    return "see that `fulmar backup run` runs and keeps up, or end its claim with `fulmar backup retire '" +
           base::printable(name) + "' --members " + addresses + "`";
}

}  // namespace fulmar::cluster
