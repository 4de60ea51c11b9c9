/// Judges a backup's claim on the log of a plain cluster.
/// threads: pure functions.  units: bytes
#pragma once

#include <cstdint>

#include "cluster/backup_claims.h"
#include "health/member_health.h"

namespace fulmar::cluster {

/// What a member has of the log, and how much of it a backup may hold.
struct LogForBackups {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t limit = 0;
};

[[nodiscard]] BackupHealth judge_backup(const BackupClaim& claim, const LogForBackups& log);

}  // namespace fulmar::cluster
