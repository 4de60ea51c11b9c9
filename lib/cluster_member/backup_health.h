/// Judges a backup's claim on the log of a plain cluster, and words the advice about any backup's claim.
/// threads: pure functions.  units: bytes
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cluster/backup_claims.h"
#include "cluster_member/options.h"
#include "health/member_health.h"

namespace fulmar::cluster {

/// What a member has of the log, and how much of it a backup may hold.
struct LogForBackups {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t limit = 0;
};

[[nodiscard]] BackupHealth judge_backup(const BackupClaim& claim, const LogForBackups& log);

/// Says what is wrong with a claim that is not fine, and what helps.
[[nodiscard]] std::string describe_backup(
    const BackupHealth& backup, const LogForBackups& log, std::span<const MemberAddress> members);

/// Says how to help a backup that is behind, with a command that is ready to paste.
[[nodiscard]] std::string backup_remedy(std::string_view name, std::span<const MemberAddress> members);

}  // namespace fulmar::cluster
