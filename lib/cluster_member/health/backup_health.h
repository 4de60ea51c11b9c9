/// Checks whether a backup makes the members keep too much log. Only clusters without a sequencer use this.
/// threads: pure functions.  units: bytes
#pragma once

#include <cstdint>

#include "cluster/backup_claims.h"
#include "health/member_health.h"

namespace fulmar::cluster {

/// The range of the log that a member has, and how much of it may be kept for a backup.
struct LogForBackups {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t limit = 0;
};

[[nodiscard]] BackupHealth judge_backup(const BackupClaim& claim, const LogForBackups& log);

}  // namespace fulmar::cluster
