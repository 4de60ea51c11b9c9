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

}  // namespace fulmar::cluster::test
