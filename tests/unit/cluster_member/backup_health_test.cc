// When a backup's claim in a plain cluster is an alarm.
#include "cluster_member/health/backup_health.h"

#include <doctest/doctest.h>

TEST_CASE("backup health: a claim is an alarm from half of its limit on, and when it is lost") {
    using namespace fulmar::cluster;
    const LogForBackups log{.begin = 1'000, .end = 3'000, .limit = 1'000};
    const auto judge = [&log](std::int64_t position) {
        return judge_backup({.name = "tape", .position = position}, log);
    };
    CHECK(judge(3'100).bytes == 0);
    CHECK(judge(2'500).state == BackupClaimState::kFine);
    CHECK(judge(2'499).state == BackupClaimState::kHalf);
    CHECK(judge(1'000).state == BackupClaimState::kFourFifths);
    CHECK(judge(999).state == BackupClaimState::kLost);

    const std::string text =
        words_for(troubles_of(MemberHealth{.addresses = "0=a:1,1=b:1", .backups = {judge(999)}}).back()).text;
    CHECK(text.starts_with("the members have removed log that backup 'tape' lacks"));
    CHECK(text.ends_with("`fulmar backup retire tape --members 0=a:1,1=b:1`"));
}
