// A fail-over costs the election timeout and little more.
#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {
namespace {

/// Waits until all members have caught up and know one successor, and returns it.
int await_successor(ClusterScene& scene) {
    const int leader = scene.await_leader();
    const raft::Node& node = scene.member(leader).consensus();
    const std::int64_t commit = node.commit();
    scene.await([&] {
        const int named = scene.member(leader).successor();
        return named != raft::kNobody && std::ranges::all_of(scene.options.members, [&](const auto& each) {
            const Member& member = scene.member(each.id);
            return member.successor() == named && member.consensus().commit() >= commit;
        });
    });
    scene.run(scene.options.heartbeat_interval);
    return scene.member(leader).successor();
}

std::int64_t mapped_bytes(ClusterScene& scene, int member) {
    return agent::system_counter(scene.driver(member), layout::SystemCounter::kBytesCurrentlyMapped);
}

}  // namespace

TEST_CASE("fail-over: the successor of a stopped leader answers within 10 ms of the timeout") {
    ClusterScene scene(3);
    scene.await_leader();
    scene.connect();
    std::vector<Duration> silences;
    for (int round = 0; round < 21; ++round) {
        const int successor = await_successor(scene);
        const int leader = scene.serving();
        const raft::Term term = scene.member(leader).consensus().term();
        scene.run(ClusterScene::kTurn * round);
        scene.set_stopped(leader, true);
        scene.turn_time = microseconds(50);
        silences.push_back(scene.await_answer());
        scene.turn_time = ClusterScene::kTurn;
        CHECK(scene.serving() == successor);
        CHECK(scene.member(scene.serving()).consensus().term() == term + 1);
        scene.set_stopped(leader, false);
        scene.await([&] { return !scene.member(leader).is_serving(); });
    }
    std::ranges::sort(silences);
    MESSAGE("median ", silences[10].ns / 1000, " us, longest ", silences.back().ns / 1000, " us");
    CHECK(silences[10].ns <= (scene.options.election_timeout + milliseconds(10)).ns);
    CHECK(silences.back().ns <= (scene.options.election_timeout * 2).ns);
}

TEST_CASE("fail-over: members that sleep hold no election, and replace a stopped leader as soon") {
    ClusterScene scene(3);
    scene.members_sleep = true;
    scene.await_leader();
    const int successor = await_successor(scene);
    const int leader = scene.serving();
    const raft::Term term = scene.member(leader).consensus().term();
    scene.wake_ups = 0;
    scene.run(seconds(1));
    CHECK(scene.member(leader).consensus().term() == term);
    const int wake_ups = scene.wake_ups / 3;
    MESSAGE(wake_ups, " wake-ups of a member in an idle second");
    CHECK(wake_ups < 1500);  // of 5,000 turns

    scene.connect();
    scene.set_stopped(leader, true);
    scene.turn_time = microseconds(50);
    CHECK(scene.await_answer().ns <= (scene.options.election_timeout + milliseconds(10)).ns);
    CHECK(scene.serving() == successor);
}

TEST_CASE("fail-over: stalls of 50 ms cause no election, and the streams that were prepared go away") {
    ClusterScene scene(3);
    scene.await_leader();
    const int successor = await_successor(scene);
    const int leader = scene.serving();
    const raft::Term term = scene.member(leader).consensus().term();
    const auto stall = [&](int round) {
        scene.run(milliseconds(20 + round));
        scene.set_stopped(leader, true);
        scene.run(milliseconds(50));
        scene.set_stopped(leader, false);
    };
    // An idle leader's last heartbeat may be a whole interval old when it stops.
    for (int round = 0; round < 15; ++round) {
        stall(round);
    }
    scene.connect();
    for (int round = 0; round < 5; ++round) {
        stall(round);
        scene.await_answer();
    }
    CHECK(scene.serving() == leader);
    CHECK(scene.member(leader).consensus().term() == term);

    SUBCASE("the log has grown since, and the next fail-over needs another stream") {
        scene.set_stopped(leader, true);
        CHECK(scene.await_answer().ns <= (scene.options.election_timeout * 2).ns);
    }
    SUBCASE("nobody needs them") {
        scene.run(seconds(4));
        const int other = 3 - leader - successor;
        CHECK(mapped_bytes(scene, successor) > mapped_bytes(scene, other));
        scene.await([&] { return mapped_bytes(scene, successor) == mapped_bytes(scene, other); });
    }
}

TEST_CASE("fail-over: a busy leader that stalls again and again costs its successor one spare log") {
    ClusterScene scene(3);
    scene.await_leader();
    scene.connect();
    const int successor = await_successor(scene);
    const int leader = scene.serving();
    const auto stall = [&] {
        scene.await_answer();
        scene.set_stopped(leader, true);
        scene.run(milliseconds(50));
        scene.set_stopped(leader, false);
        scene.run(milliseconds(20));
    };
    const auto newest_id = [&] {
        std::int64_t newest = 0;
        const auto& cnc = scene.driver(successor).cnc();
        observe::for_each_counter(cnc.counter_metadata(), cnc.counter_values(), [&](const auto& counter) {
            if (counter.type_id == layout::counter_type::kPublisherLimit) {
                newest = std::max(newest, counter.registration_id);
            }
        });
        return newest;
    };
    const std::int64_t before = newest_id();
    stall();
    const std::int64_t prepared = newest_id();
    REQUIRE(prepared > before);
    for (int round = 0; round < 20; ++round) {
        stall();
    }
    CHECK(newest_id() == prepared);
}

TEST_CASE("fail-over: another member is elected within two timeouts if the successor is dead or behind") {
    for (const bool is_dead : {true, false}) {
        CAPTURE(is_dead);
        ClusterScene scene(is_dead ? 5 : 3);
        scene.await_leader();
        scene.connect();
        const int successor = await_successor(scene);
        const int leader = scene.serving();
        if (is_dead) {
            scene.cut_power(successor);
        } else {
            scene.set_stopped(successor, true);
            scene.await_answer();
            scene.await_answer();
        }
        REQUIRE(scene.member(leader).successor() == successor);
        scene.set_stopped(leader, true);
        if (!is_dead) {
            scene.drop_waiting(successor);
            scene.set_stopped(successor, false);
        }
        CHECK(scene.await_answer().ns <= (scene.options.election_timeout * 2).ns);
        CHECK(scene.serving() != successor);
    }
}

TEST_CASE("fail-over: a leader is elected although all four followers take themselves for the successor") {
    ClusterScene scene(5);
    scene.await_leader();
    scene.connect();
    (void)await_successor(scene);
    const int leader = scene.serving();
    for (const MemberAddress& each : scene.options.members) {
        auto& node = const_cast<raft::Node&>(scene.member(each.id).consensus());
        node.on_successor(leader, node.term(), each.id);
    }
    scene.await_answer();
    scene.set_stopped(leader, true);
    scene.run(scene.options.heartbeat_interval * 3);
    for (const MemberAddress& each : scene.options.members) {
        REQUIRE((each.id == leader || scene.member(each.id).consensus().term_in_sight() != 0));
    }
    CHECK(scene.await_answer().ns <= (scene.options.election_timeout * 3).ns);
}

TEST_CASE("fail-over: slow disks elect a leader and keep it, and the members name them") {
    for (const int members : {3, 5}) {
        for (const Duration sync_time : {milliseconds(60), milliseconds(300)}) {
            ClusterScene scene(members);
            const int successor = await_successor(scene);
            scene.sync_time = sync_time;
            SUBCASE("all are slow") {}
            SUBCASE("the first candidate is quick") {
                scene.quick_member = successor;
            }
            scene.set_stopped(scene.serving(), true);
            const int leader = scene.await_leader();
            const raft::Term term = scene.member(leader).consensus().term();
            scene.run(seconds(2));
            CHECK(scene.serving() == leader);
            CHECK(scene.member(leader).consensus().term() == term);
            CHECK((scene.member(leader).health().slow_vote > Duration{}) == (leader != scene.quick_member));
        }
    }
}

TEST_CASE("fail-over: the leader names another successor when its first one falls behind") {
    ClusterScene scene(3);
    scene.await_leader();
    scene.connect();
    const int first = await_successor(scene);
    const int leader = scene.serving();
    scene.set_stopped(first, true);
    const int other = 3 - leader - first;
    CHECK(scene.await([&] { return scene.member(other).successor() == other; }).ns < milliseconds(210).ns);
}

}  // namespace fulmar::cluster::test
