// A leader raises an older log before it serves.
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {
namespace {

/// Three stopped members, whose logs have this level and name their disks.
struct OlderScene : ClusterScene {
    explicit OlderScene(Level level) : ClusterScene(3) {
        BranchPlan plan{.term = branch_term(0, 0),
            .membership = {},
            .history = level == Level::kFirst ? HistoryId{} : HistoryId{1, 2},
            .level = level,
            .cause = BranchCause::kCreated,
            .carried = {},
            .entries = {}};
        for (int id = 0; id < 3; ++id) {
            plan.membership.members.push_back({id, member(id).consensus().disk()});
            cut_power(id);
        }
        for (int id = 0; id < 3; ++id) {
            branch(id, [&plan](LogOpening& /*log*/) { return plan; });
        }
    }
    [[nodiscard]] const History& history(int id) { return member(id).state().history(); }
};

}  // namespace

TEST_CASE("older level: a quorum raises it before it serves, and the missing member follows") {
    for (const Level level : {Level::kFirst, Level::kHistory, Level::kFast, Level::kRepair, Level::kInbox}) {
        CAPTURE(level);
        OlderScene scene(level);
        scene.start(0);
        scene.start(1);
        const History raised = scene.history(scene.await_leader());
        CHECK(raised.level == kOldestServedLevel);
        REQUIRE(raised.branches.size() == 1);
        CHECK((raised.id() == HistoryId{1, 2}) == (level != Level::kFirst));
        scene.start(2);
        scene.connect();
        scene.await([&] { return scene.history(2).level == kOldestServedLevel; });
        CHECK(scene.history(2).branches == raised.branches);
    }
}

TEST_CASE("older level: a leader that dies before its raise is committed rejoins the next one") {
    OlderScene scene(Level::kFirst);
    scene.start(0);
    scene.start(1);
    const auto has_applied_term = [&](int id) {
        const raft::Node& node = scene.member(id).consensus();
        return node.role() == raft::Role::kLeader && node.log_end() > 0 &&
               scene.member(id).state().position() >= node.log_end() && node.commit() > 0;
    };
    scene.await([&] { return has_applied_term(0) || has_applied_term(1); });
    const int first = has_applied_term(0) ? 0 : 1;
    const int second = 1 - first;
    const std::int64_t before = scene.member(first).state().position();
    scene.cut_power(second);
    scene.await([&] { return scene.member(first).consensus().durable() > before; });
    REQUIRE(scene.history(first).level == Level::kFirst);
    scene.cut_power(first);

    scene.drop_waiting(second);
    scene.start(second);
    REQUIRE(scene.member(second).consensus().log_end() <= before);
    scene.start(2);
    const History raised = scene.history(scene.await_leader());
    scene.start(first);
    scene.connect();
    scene.await([&] { return scene.history(first).branches == raised.branches; });
    scene.await([&] { return scene.member(scene.await_leader()).health().failures_bearable == 1; });
}

}  // namespace fulmar::cluster::test
