#include "cluster_member/health/backup_health.h"

#include <algorithm>

namespace fulmar::cluster {

BackupHealth judge_backup(const BackupClaim& claim, const LogForBackups& log) {
    if (claim.position < log.begin) {
        return {claim.name, 0, BackupClaimState::kLost};
    }
    const std::int64_t bytes = std::max<std::int64_t>(log.end - claim.position, 0);
    return {claim.name, bytes,
        bytes > log.limit / 5 * 4 ? BackupClaimState::kFourFifths
        : bytes > log.limit / 2   ? BackupClaimState::kHalf
                                  : BackupClaimState::kFine,
        log.limit};
}

}  // namespace fulmar::cluster
