#include "sequencer/client/replica/hosted_replica.h"

#include "follower_scene.h"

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
