// A member that has lost its disk gets its vote back by an operator's word.
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {

TEST_CASE("replacing: an operator's word holds for one disk, and a repeated one names the status") {
    ClusterScene scene(3);
    const int leader = scene.await_leader();
    const int lost = (leader + 1) % 3;
    const raft::Node& node = scene.member(leader).consensus();
    scene.await([&] { return node.membership().names_disks() && node.commit() == node.log_end(); });
    const auto lose_disk = [&] {
        scene.cut_power(lost);
        scene.empty_disk(lost);
        scene.start(lost);
    };
    const auto replace = [&] { return scene.member(leader).replace(lost).has_value(); };
    const auto is_taken_in = [&] {
        return node.membership().find(lost)->disk == scene.member(lost).consensus().disk();
    };

    lose_disk();
    scene.await(replace);
    lose_disk();
    scene.run(seconds(2));
    CHECK_FALSE(is_taken_in());

    scene.await(replace);
    scene.await(is_taken_in);
    const Status again = scene.member(leader).replace(lost);
    REQUIRE_FALSE(again.has_value());
    CHECK(again.error().message.find("nothing is left to do") != std::string::npos);
}

TEST_CASE("replacing: a member that catches up does not judge its peers by their former disks") {
    ClusterScene scene(3);
    const int leader = scene.await_leader();
    const int first = (leader + 1) % 3;
    const int second = (leader + 2) % 3;
    scene.connect();
    scene.run(seconds(4));
    const auto replace = [&](int id) {
        scene.cut_power(id);
        scene.empty_disk(id);
        scene.start(id);
        scene.await([&] { return scene.member(leader).replace(id).has_value(); });
    };
    replace(first);
    scene.await([&] { return scene.member(first).health().standing == Standing::kVoter; });

    scene.quick_member = leader;
    scene.sync_time = milliseconds(100);
    replace(second);
    scene.hold_writes_during_syncs(second);
    Member& behind = scene.member(second);
    const auto knows_disk = [&] {
        return behind.consensus().membership().admits(first, scene.member(first).consensus().disk());
    };
    scene.await([&] { return !knows_disk(); });
    scene.run(milliseconds(300));
    REQUIRE_FALSE(knows_disk());
    CHECK(std::ranges::count(behind.health().peers, Standing::kOtherDisk, &PeerHealth::standing) == 0);
}

}  // namespace fulmar::cluster::test
