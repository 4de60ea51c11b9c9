// Under the durability `memory` a cluster stops when a quorum has restarted, and `recover` brings it back.
#include "raft/given_up_disks.h"
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {
namespace {

void await_votes(ClusterScene& scene, int members) {
    scene.await([&] {
        for (int id = 0; id < members; ++id) {
            const raft::Node& node = scene.member(id).consensus();
            if (node.membership().voters() != static_cast<std::size_t>(members) ||
                !node.membership().names_disks() || !node.membership().is_voter(id, node.disk())) {
                return false;
            }
        }
        return true;
    });
    scene.run(milliseconds(250));  // until the logs are synced
}

}  // namespace

TEST_CASE("memory: after each restart of all members, one is recovered and takes the others in") {
    for (const int members : {1, 3}) {
        CAPTURE(members);
        ClusterScene scene(members, raft::Durability::kMemory);
        await_votes(scene, members);
        const int last = members - 1;
        if (members > 1) {
            // The log then knows it by another disk than its vote file has.
            scene.cut_power(last);
            scene.start(last);
            await_votes(scene, members);
        }
        for (const bool is_orderly : {true, false}) {
            CAPTURE(is_orderly);
            const HistoryId history = scene.member(last).state().history().id();
            const std::int64_t position = scene.member(last).state().position();
            const auto end_all = [&] {
                for (int id = 0; id < members; ++id) {
                    is_orderly ? scene.shut_down(id) : scene.cut_power(id);
                }
            };
            end_all();
            for (int id = 0; id < members; ++id) {
                scene.start(id);
            }
            scene.await([&] { return scene.member(last).health().needs_recovery; });
            scene.run(scene.options.election_timeout * 3);
            CHECK(scene.serving() == raft::kNobody);
            CHECK(scene.member(last).health().why_not_ready().find("recover") != std::string::npos);
            end_all();

            scene.recover(last);
            scene.start(last);
            CHECK(scene.await_leader() == last);
            const Branch branch = scene.member(last).state().history().branches.back();
            CHECK(branch.id != history);
            CHECK(branch.cause == BranchCause::kRecovered);
            CHECK(branch.position >= position);
            for (int id = 0; id < last; ++id) {
                scene.empty_disk(id);
                scene.start(id);
                scene.await([&] { return scene.member(last).replace(id).has_value(); });
            }
            await_votes(scene, members);
        }
    }
}

TEST_CASE("memory: a member advises a recovery once, after its need has lasted for a second") {
    int advised = 0;
    ClusterScene scene(1, raft::Durability::kMemory);
    await_votes(scene, 1);
    scene.shut_down(0);
    scene.options.on_error = [&advised](const Error& error) {
        advised += error.message.starts_with("too many members") ? 1 : 0;
    };
    scene.start(0);
    scene.await([&] { return scene.member(0).health().standing == Standing::kOtherDisk; });
    scene.run(milliseconds(900));
    CHECK_FALSE(scene.member(0).health().needs_recovery);
    CHECK(advised == 0);
    scene.run(seconds(2));
    CHECK(scene.member(0).health().needs_recovery);
    CHECK(advised == 1);
}

TEST_CASE("memory: members that were given up with longer logs do not end the recovered one") {
    ClusterScene scene(3, raft::Durability::kMemory);
    await_votes(scene, 3);
    scene.connect();
    const int survivor = (scene.serving() + 1) % 3;
    scene.shut_down(survivor);
    scene.run(milliseconds(20));
    for (const int other : {1, 2}) {
        scene.run(milliseconds(250));  // until the logs are synced
        scene.cut_power((survivor + other) % 3);
    }
    scene.recover(survivor);
    for (int id = 0; id < 3; ++id) {
        scene.start(id);
    }
    scene.run(seconds(2));
    CHECK_FALSE(scene.member(survivor).error());
    CHECK(scene.serving() == survivor);
    for (const int other : {1, 2}) {
        const auto& health = scene.member((survivor + other) % 3).health();
        CHECK_FALSE(health.needs_recovery);
        CHECK(to_string(health.standing) == "removed");
    }
}

/// `backup restore --durability memory` writes such a membership.
TEST_CASE("memory: a leader names its voters' disks although the membership has disks that were given up") {
    ClusterScene scene(1, raft::Durability::kMemory);
    await_votes(scene, 1);
    scene.shut_down(0);
    scene.recover(0, [](BranchPlan& plan) {
        plan.membership.members.front().disk = {};
        raft::give_up(plan.membership, {99, 99});
    });
    scene.start(0);
    await_votes(scene, 1);
    CHECK(raft::is_given_up(scene.member(0).consensus().membership(), {99, 99}));
}

TEST_CASE("memory: a snapshot gets its name only when the log before it is durable") {
    ClusterScene scene(3, raft::Durability::kMemory);
    scene.options.snapshot_interval = 2'000;
    for (int id = 0; id < 3; ++id) {
        scene.cut_power(id);
        scene.empty_disk(id);
        scene.start(id);
    }
    await_votes(scene, 3);
    scene.connect();
    const int follower = (scene.serving() + 1) % 3;
    scene.await([&] { return scene.member(follower).snapshots().newest() > 0; });
    const std::int64_t position = scene.member(follower).snapshots().newest();
    CHECK(scene.member(follower).consensus().durable() >= position);
}

}  // namespace fulmar::cluster::test
