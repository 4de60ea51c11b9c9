#include "sequencer/client/replica/hosted_replica.h"

#include "follower_scene.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/place_schema.h"
#include "tests/unit/cluster_client/scripted_visits.h"

namespace fulmar::sequencer::test {

TEST_CASE("hosted replica: a writer loads nothing before the leader has answered") {
    FollowerScene scene;
    HostedReplica hosted(scene.shared, "engine", 1, scene.application);
    ClusterWait wait;
    hosted.prepare(scene.taker);
    CHECK(hosted.load(scene.stage.now(), scene.taker, wait) == 0);
    CHECK(hosted.state() == HostedReplica::State::kRegistering);
    CHECK(hosted.describe_wait().starts_with("no answer has arrived"));
}

TEST_CASE("hosted replica: it does not begin at a first index that a restore has moved during its start") {
    using cluster_client::test::ScriptedVisits;
    const auto before = encode_heartbeat_answer({.application = 1, .first = {6400, 50, 0}, .active = 1});
    const auto moved = encode_heartbeat_answer({.application = 1, .first = {3200, 25, 0}, .active = 1});
    const std::vector<std::byte> malformed(8);
    for (const auto& after : {before, moved, malformed}) {
        const bool is_moved = after != before;
        bool has_located = false;
        ScriptedVisits members([&](const Heard& request) {
            if (!request.is<Locate>()) {
                return has_located ? after : before;
            }
            has_located = true;
            return encoded<Found>(
                0, [](auto& to) { to.template set<"position">(6400).template set<"index">(50U); });
        });
        FollowerServices shared{members.client(), {}, nullptr};
        shared.visitor.emplace(shared.client, ScriptedVisits::options());
        shared.bulk_visitor.emplace(shared.client, ScriptedVisits::options());
        ProcessCounters counters{shared.client, "engine"};
        SnapshotTaker taker{shared, counters};
        FollowerScene::Echo application;
        HostedReplica hosted(shared, "engine", 1, application);
        hosted.prepare(taker);
        ClusterWait wait;
        members.run_until([&](Instant now) {
            hosted.poll_heartbeat(now, {});
            (void)hosted.load(now, taker, wait);
            return shared.error || hosted.state() == HostedReplica::State::kLoaded;
        });
        CHECK((hosted.state() == HostedReplica::State::kLoaded) == !is_moved);
        CHECK(shared.end_reason == (is_moved ? EndReason::kMustRestart : EndReason::kNone));
    }
}

TEST_CASE("hosted replica: it waits for the upgrade of an older log, and says so") {
    using cluster_client::test::ScriptedVisits;
    for (HeartbeatAnswer answer : {HeartbeatAnswer{.standing = Standing::kFirstLevel}, {.application = 1},
             {.application = 1, .active = 1, .parking = ParkingInstructions{}, .level = 5}}) {
        ScriptedVisits members([&](const Heard& /*request*/) { return encode_heartbeat_answer(answer); });
        FollowerServices shared{members.client(), {}, nullptr};
        shared.visitor.emplace(shared.client, ScriptedVisits::options());
        ProcessCounters counters{shared.client, "engine"};
        SnapshotTaker taker{shared, counters};
        FollowerScene::Echo application;
        HostedReplica hosted(shared, "engine", 1, application);
        hosted.prepare(taker);
        members.run_until([&](Instant now) {
            hosted.poll_heartbeat(now, {});
            return hosted.describe_wait().contains("`fulmar cluster upgrade`");
        });
        CHECK(hosted.state() == HostedReplica::State::kRegistering);
        answer = {.application = 1, .active = 1, .parking = ParkingInstructions{}, .level = 6};
        members.run_until([&](Instant now) {
            hosted.poll_heartbeat(now, {});
            return hosted.state() == HostedReplica::State::kQueued;
        });
    }
}

TEST_CASE("hosted replica: a reader that is promoted writes, unless it has diverged") {
    using State = HostedReplica::State;
    FollowerOptions options;
    options.writes = false;
    options.from_start = true;
    FollowerScene scene(options);
    HostedReplica hosted(scene.shared, "engine", 1, scene.application);
    ClusterWait wait;
    hosted.prepare(scene.taker);
    CHECK(hosted.state() == State::kQueued);
    for (int polls = 0; hosted.state() != State::kLoaded; ++polls) {
        REQUIRE(polls < 10);
        (void)hosted.load(scene.stage.now(), scene.taker, wait);
    }
    hosted.on_feed_opened();
    CHECK(hosted.state() == State::kReading);
    const auto promote_twice = [&] {
        for (int i = 0; i < 2; ++i) {
            hosted.promote();
            (void)hosted.write(scene.stage.now(), 1, true);
        }
    };
    SUBCASE("sound") {
        promote_twice();
        CHECK(hosted.state() == State::kWriting);
    }
    SUBCASE("diverged") {
        scene.apply(scene.log.open("engine", SourceKind::kGroup));
        scene.apply(scene.log.batch(1, 1, {{"not its own"}}));
        promote_twice();
        CHECK(hosted.writer() == nullptr);
        CHECK(scene.reports.size() == 1);
    }
}

TEST_CASE("hosted replica: an heir that has diverged in its replay opens its name, so that it can say so") {
    FollowerOptions options;
    options.writes = false;
    options.from_start = true;
    FollowerScene scene(options);
    HostedReplica hosted(scene.shared, "engine", 2, scene.application);
    ClusterWait wait;
    hosted.prepare(scene.taker);
    for (int polls = 0; hosted.state() != HostedReplica::State::kLoaded; ++polls) {
        REQUIRE(polls < 10);
        (void)hosted.load(scene.stage.now(), scene.taker, wait);
    }
    // It has loaded as a reader, which needs no leader. From here on it is a writer inside a hand-over.
    scene.shared.writes = true;
    Replica& heir = *scene.shared.host.replicas().front();
    Rules rules;
    rules.apply({ChangeKind::kBegun, 1, 2, 0, 32, 32});
    heir.rules().set_application(1);
    heir.rules().begin_under(rules, 2, 64);
    hosted.on_feed_opened();
    REQUIRE(hosted.state() == HostedReplica::State::kTakingOver);

    heir.on_change(1, {ChangeKind::kDone, 1, 2, 0, 32, 96}, 0);
    scene.apply(scene.log.open("engine", SourceKind::kGroup));
    scene.apply(scene.log.batch(1, 1, {{"not its own"}}));
    REQUIRE_FALSE(heir.may_write());
    hosted.promote();
    (void)hosted.write(scene.stage.now(), 1, true);
    CHECK(hosted.writer() != nullptr);
}

}  // namespace fulmar::sequencer::test
