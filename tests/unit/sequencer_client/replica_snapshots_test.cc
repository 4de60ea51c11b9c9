#include "sequencer/client/replica/replica_snapshots.h"

#include "follower_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("replica snapshots: the folder gets one at each interval, if the index has moved") {
    ReplicaPartsScene scene;
    const Duration interval = scene.shared.options.snapshot_interval;
    scene.take_due();
    CHECK(scene.files.stored.empty());
    scene.take_due(interval);
    CHECK(scene.files.stored.erase(snapshot_name(2, "")) == 1);
    scene.take_due(interval + interval);
    CHECK(scene.files.stored.empty());
    scene.apply(scene.log.tick());
    scene.take_due(interval + interval);
    CHECK(scene.files.stored.contains(snapshot_name(3, "")));
    CHECK_FALSE(scene.taker.is_uploading());
}

TEST_CASE("replica snapshots: an ask waits for its index, and can be withdrawn until it has begun") {
    ReplicaPartsScene scene;
    scene.snapshots.on_answer({.ask = 7, .ask_index = 3});
    CHECK(scene.told().is_taking);
    CHECK(scene.snapshots.due() == ReplicaSnapshots::Due::kNone);
    scene.snapshots.on_answer({});
    CHECK_FALSE(scene.told().is_taking);

    scene.snapshots.on_answer({.ask = 8, .ask_index = 3});
    scene.apply(scene.log.tick());
    scene.take_due();
    scene.snapshots.on_answer({});
    scene.apply(scene.log.tick());
    CHECK(scene.told().is_taking);
    CHECK(scene.told().needs_from == 192);
}

TEST_CASE(
    "replica snapshots: a doubted replica takes only those that are asked for, and a forbidden one none") {
    ReplicaPartsScene scene;
    scene.snapshots.request_for_folder();
    CHECK(scene.snapshots.due() == ReplicaSnapshots::Due::kForFolder);
    scene.snapshots.doubt();
    CHECK(scene.snapshots.due() == ReplicaSnapshots::Due::kNone);
    scene.snapshots.on_answer({.ask = 7});
    CHECK(scene.snapshots.due() == ReplicaSnapshots::Due::kAsked);
    scene.snapshots.on_answer({.ask = 7, .is_forbidden = true});
    CHECK(scene.snapshots.due() == ReplicaSnapshots::Due::kNone);
}

TEST_CASE("replica snapshots: a failed ask is reported, and is not tried again") {
    ReplicaPartsScene scene;
    scene.application.fails_snapshots = true;
    scene.registration.kept.push_back({.place = {64, 1, 0}});
    for (int answers = 0; answers < 2; ++answers) {
        scene.snapshots.on_answer({.ask = 7});
        scene.take_due();
    }
    CHECK(scene.news == 1);
    CHECK(scene.told().finished_ask == 7);
    CHECK(scene.told().failure.find("no room") != std::string::npos);
    REQUIRE(scene.reports.size() == 1);
    CHECK(scene.reports[0].ends_with("would restart from index 1"));
}

TEST_CASE("replica snapshots: a standby uploads only when the order has confirmed its output") {
    ReplicaPartsScene scene;
    scene.apply(scene.log.batch(1, 1, {{"hello"}}));
    scene.snapshots.on_answer({.ask = 7});
    scene.take_due();
    const Instant later = scene.stage.now() + seconds(60);
    REQUIRE(scene.snapshots.is_uploading());
    CHECK(scene.snapshots.poll_upload(later).work == 0);
    SUBCASE("the output is equal") {
        scene.apply(scene.log.batch(2, 1, {{"hello", kEverybody, 3}}));
        CHECK(scene.snapshots.poll_upload(later).work > 0);
    }
    SUBCASE("the output differs") {
        scene.apply(scene.log.batch(2, 1, {{"other", kEverybody, 3}}));
        scene.take_due();
        CHECK_FALSE(scene.snapshots.is_uploading());
        CHECK(scene.told().failure == "the replica has diverged");
        CHECK(scene.reports.size() == 1);
    }
}

TEST_CASE("replica snapshots: the last one goes to the folder alone") {
    ReplicaPartsScene scene;
    scene.snapshots.on_answer({.ask = 7});
    scene.taker.finish({});
    CHECK(scene.files.stored.size() == 1);
    CHECK_FALSE(scene.taker.is_uploading());
}

}  // namespace fulmar::sequencer::test
