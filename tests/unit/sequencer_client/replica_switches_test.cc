#include "sequencer/client/replica/replica_switches.h"

#include "follower_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("replica switches: a hand-over gets one snapshot, which is sent until it is of no use") {
    ReplicaPartsScene scene;
    CHECK_FALSE(scene.taker.owes_hand_over());
    RuleChange change = scene.begin_hand_over();
    CHECK(scene.taker.owes_hand_over());
    scene.snapshots.request_for_folder();
    scene.take_due();
    CHECK_FALSE(scene.taker.owes_hand_over());
    CHECK(scene.files.stored.empty());
    CHECK(scene.switches.poll_upload(scene.stage.now()) > 0);
    SUBCASE("another replica was faster") {
        scene.registration.kept.push_back({.version = 1, .place = {128, 2, 0}});
    }
    SUBCASE("the leader has cancelled it") {
        change.kind = ChangeKind::kCancelled;
        scene.registration.rules.apply(change);
    }
    scene.take_due();
    CHECK_FALSE(scene.switches.is_uploading());
    CHECK(scene.told().build.failed_hand_over == 0);
}

TEST_CASE("replica switches: a standby with unconfirmed output lets the writer upload first") {
    ReplicaPartsScene scene;
    scene.apply(scene.log.batch(1, 1, {{"hello"}}));
    scene.begin_hand_over();
    scene.take_due();
    CHECK(scene.switches.poll_upload(scene.stage.now()) == 0);
    CHECK(scene.switches.poll_upload(scene.stage.now() + kOutputConfirmTimeout) > 0);
}

TEST_CASE("replica switches: a state from an unlisted snapshot counts only when the log lists that one") {
    ReplicaPartsScene scene;
    RuleChange change = scene.begin_hand_over();
    KeptSnapshot loaded{.version = 1, .place = {128, 2, 0}, .checksum = 5};
    scene.switches.on_loaded(loaded);
    scene.take_due();
    scene.switches.check_rules(true, {});
    CHECK(scene.taker.owes_hand_over());
    CHECK_FALSE(scene.shared.error);
    bool counts = false;
    SUBCASE("it is listed") {
        scene.registration.kept.push_back(loaded);
        counts = true;
    }
    SUBCASE("another replica's is listed") {
        loaded.checksum = 6;
        scene.registration.kept.push_back(loaded);
    }
    SUBCASE("the hand-over ends without it") {
        change.kind = ChangeKind::kCancelled;
        scene.registration.rules.apply(change);
    }
    scene.switches.check_rules(true, {});
    CHECK(scene.taker.owes_hand_over() != counts);
    CHECK(scene.shared.end_reason == (counts ? EndReason::kNone : EndReason::kMustRestart));
}

TEST_CASE("replica switches: the leader hears at once why a hand-over has failed") {
    ReplicaPartsScene scene;
    scene.application.fails_snapshots = true;
    const RuleChange begun = scene.begin_hand_over();
    scene.take_due();
    CHECK(scene.news == 2);  // The first one is its vote.
    CHECK(scene.told().build.failed_hand_over == begun.position);
    CHECK(scene.told().build.failure.find("no room") != std::string::npos);
    CHECK_FALSE(scene.switches.owes_snapshot());
    CHECK_FALSE(scene.shared.error);
}

TEST_CASE("replica switches: an outvoted replica diverges, and does not fail the hand-over") {
    ReplicaPartsScene scene;
    scene.begin_hand_over();
    (void)scene.taker.poll(scene.stage.now(), {});
    StateVote majority = scene.told().build.vote.value_or(StateVote{});
    CHECK(majority.state_hash == scene.replica.states().state_hash());
    ++majority.state_hash;
    scene.switches.on_result(majority, 0);
    scene.take_due();
    CHECK(scene.replica.divergence());
    CHECK_FALSE(scene.switches.has_failed());
}

TEST_CASE("replica switches: a replica's own hash in the log is no agreement") {
    ReplicaPartsScene scene;
    scene.replica.states().set_name("b");
    (void)scene.replica.states().choose_interval(1);
    scene.replica.states().record_state(2);
    scene.replica.states().on_state_hash(scene.replica.states().compared_state(), "b");
    CHECK(scene.replica.agreement().equal_at() == 0);
    scene.replica.states().on_state_hash(scene.replica.states().compared_state(), "a");
    CHECK(scene.replica.agreement().equal_at() == 2);
}

TEST_CASE("replica switches: a running replica restarts for a hand-over to its version") {
    ReplicaPartsScene scene;
    scene.registration.rules.apply({ChangeKind::kBegun, 2, 1, 2, 128, 128});
    scene.switches.check_rules(false, {});
    CHECK_FALSE(scene.shared.error);
    scene.switches.check_rules(true, {});
    CHECK(scene.shared.end_reason == EndReason::kMustRestart);
}

}  // namespace fulmar::sequencer::test
