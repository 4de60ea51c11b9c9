#include "backup/claim_report.h"

#include <doctest/doctest.h>

#include "backup/prune.h"
#include "backup_rig.h"
#include "tests/unit/cluster_client/scripted_visits.h"

namespace fulmar::backup::test {
namespace {

/// Starts the backup while the members have this claim of its name. Returns whether it takes it for its own.
bool resumes_claim(BackupRig& rig, std::uint64_t index, const Hash& head) {
    const RunOptions options;
    cluster_client::test::ScriptedVisits members([&](const auto& /*request*/) {
        return cluster::encode_visit<cluster::BackupList>([&](sbe::Encoder<cluster::BackupList>& list) {
            auto claims = list.group<"backups">();
            auto claim = claims.add();
            claim.set<"position">(after_index(index).position);
            claim.data<"name">(options.name);
            claim.data<"head">(std::span<const std::byte>(head));
        });
    });
    agent::World world;
    ClaimReport report({options, members.visitor(), *rig.hub, world.clock, *rig.chain}, {kHistory});
    members.run_until([&](Instant now) {
        report.poll(now, rig.catalog.end().value().position);
        return report.is_registered() || report.error();
    });
    return report.is_registered();
}

}  // namespace

TEST_CASE("a backup resumes its claim after the head that it last reported was pruned") {
    BackupRig rig;
    rig.piece(5);
    const Hash reported = rig.catalog.head().hash;
    const Hash foreign = sha256(tick(1));
    rig.piece(10);
    rig.member_snapshot(10);
    rig.piece(15);
    CHECK(resumes_claim(rig, 5, reported));
    CHECK(!resumes_claim(rig, 5, foreign));

    Prune prune(*rig.hub, rig.catalog, plan_prune(rig.catalog, {.length_max = 0}), {}, 0);
    rig.run(prune);
    rig.restart();
    REQUIRE(!rig.catalog.find(reported));
    CHECK(resumes_claim(rig, 5, reported));
    CHECK(!resumes_claim(rig, 15, foreign));
}

}  // namespace fulmar::backup::test
