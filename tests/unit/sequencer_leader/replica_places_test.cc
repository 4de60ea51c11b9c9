// Which replicas the leader counts on, and beside which member.
#include "sequencer/leader/status/replica_places.h"

#include "tests/unit/sequencer_leader/leader_scene.h"
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("replica places: only a sound replica on a member's driver is listed") {
    const LeaderScene leading;
    RetentionScene at;
    at.start("engine", "a").member = 0;
    (void)at.start("engine", "elsewhere");
    ReplicaHeartbeat& standby = at.start("engine", "s", ReplicaRole::kStandby);
    standby.member = 4;
    const auto listed = [&] {
        at.step();
        std::string text;
        for (const PlacedReplica& each : placed_replicas(at.state.order(), leading.leader, &at.retention)) {
            text += each.application + "/" + each.name +
                    (each.is_standby ? " stands by at " : " writes at ") + std::to_string(each.member) + ";";
        }
        return text;
    };
    REQUIRE(listed() == "engine/a writes at 0;engine/s stands by at 4;");
    SUBCASE("it catches up") {
        standby.is_live = false;
    }
    SUBCASE("it has diverged") {
        standby.diverged_at = 1;
    }
    SUBCASE("it is silent") {
        RetentionScene::stop(standby);
        at.run(RegisteredReplica::kSilenceMax);
    }
    SUBCASE("it is a writer that the order does not have") {
        standby.role = ReplicaRole::kWriter;
    }
    CHECK(listed() == "engine/a writes at 0;");
}

}  // namespace fulmar::sequencer::test
