// The service works without a backup and with one replica, but it is at risk then.
#include <array>

#include <doctest/doctest.h>

#include "health/application_facts.h"
#include "health/backup_silences.h"

namespace fulmar::health {
namespace {

Instant after_hours(std::int64_t hours) {
    return Instant{} + seconds(hours * 3600);
}

TEST_CASE("spares: the last of three replicas is a trouble for a day") {
    sequencer::ReplicaPeak peak;
    CHECK(peak.look(3, 0, after_hours(100)) == 0);
    CHECK(peak.look(2, 0, after_hours(100)) == 0);
    CHECK(peak.look(1, 0, after_hours(101)) == 3);
    CHECK(peak.look(1, 1, after_hours(101)) == 0);
    CHECK(peak.look(0, 0, after_hours(101)) == 0);
    CHECK(peak.look(1, 0, after_hours(124)) == 3);
    CHECK(peak.look(1, 0, after_hours(125)) == 0);
}

TEST_CASE("spares: two replicas count only when one has not just replaced the other") {
    sequencer::ReplicaPeak peak;
    CHECK(peak.look(2, 0, after_hours(0)) == 0);
    CHECK(peak.look(1, 0, after_hours(1)) == 0);
    CHECK(peak.look(2, 0, after_hours(2)) == 0);
    CHECK(peak.look(2, 0, after_hours(4)) == 0);
    CHECK(peak.look(1, 0, after_hours(4)) == 2);
}

TEST_CASE("spares: a backup that a restore or a recovery has ended is missed soon") {
    for (const auto cause : {cluster::BranchCause::kRestored, cluster::BranchCause::kRecovered}) {
        cluster::BackupSilences silences;
        const cluster::Branch branch{.cause = cause, .time_ns = 1};
        const std::array<cluster::BackupClaim, 3> claims{{{"ended"}, {"nightly", 0, 2}, {"restarted"}}};
        const auto look = [&](Instant now) { return silences.look(claims, now.ns, now, branch); };
        CHECK(look(after_hours(1)).empty());
        silences.on_report("restarted", true, after_hours(1) + seconds(20));
        CHECK(look(after_hours(1) + seconds(30)).empty());
        CHECK(look(after_hours(1) + seconds(31)) == std::map<std::string, Duration>{{"ended", seconds(31)}});
    }
}

TEST_CASE("spares: a running backup is missed soon, and a nightly one after a day") {
    cluster::BackupSilences silences;
    const std::array<cluster::BackupClaim, 3> claims{{{"nightly"}, {"running"}, {"unheard"}}};
    const auto look = [&](Instant now) { return silences.look(claims, now.ns, now); };
    silences.on_report("nightly", false, after_hours(1));
    silences.on_report("running", true, after_hours(1));
    CHECK(look(after_hours(1) + seconds(30)).empty());
    CHECK(look(after_hours(1) + seconds(31)) == std::map<std::string, Duration>{{"running", seconds(31)}});
    CHECK(look(after_hours(26)).size() == 1);
    CHECK(look(after_hours(27)).contains("unheard"));
    CHECK(look(after_hours(28)).size() == 3);
    silences.on_report("running", true, after_hours(28));
    CHECK_FALSE(look(after_hours(28)).contains("running"));
}

}  // namespace
}  // namespace fulmar::health
