// Which snapshots the leader doubts when a replica has diverged, and what it does about them.
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {
namespace {

/// Three writers. The members have no log before `agreed`, at which all had the same state.
struct ThreeWriters : RetentionScene {
    ThreeWriters() {
        for (ReplicaHeartbeat& each : replicas) {
            each.build.doubted_from = agreed.place.index + 1;
        }
        begin = agreed.place.position;
    }
    void diverge(ReplicaHeartbeat& replica, std::uint64_t index, std::uint64_t digest = 1) {
        replica.diverged_at = index;
        put(log.diverged(2, static_cast<std::int64_t>(replica.instance), index, digest, 2));
        step();
    }
    void accept(bool revives) {
        RuleChange change{.kind = ChangeKind::kAccepted, .index = log.index, .logged_at = end};
        change.set_number(revives ? 1 : 0);
        REQUIRE(retention.log_change(engine(), change, ""));
        commit();
        put(log.instruct(ControlVerb::kContinue, "engine"));
        run(seconds(2));
    }
    [[nodiscard]] const ClaimedApplication& engine() const { return *state.claims().find("engine"); }
    [[nodiscard]] std::string hold() const {
        const std::optional<health::Trouble> held = explain_hold(retention.current_inputs(), engine());
        return held ? words_for(*held).text : "";
    }

    ReplicaHeartbeat& a = start("engine", "a");
    ReplicaHeartbeat& b = start("engine", "b");
    ReplicaHeartbeat& c = start("engine", "c");
    KeptSnapshot agreed = keep(b);
};

}  // namespace

TEST_CASE_FIXTURE(
    ThreeWriters, "doubts: a wrong answer costs a replica's snapshots since its last agreement") {
    const KeptSnapshot wrong = keep(b);
    SUBCASE("the replica says so") {
        diverge(b, log.index);
    }
    SUBCASE("only the log says so, because the replica has died") {
        put(log.diverged(2, static_cast<std::int64_t>(b.instance), log.index, 1, 2));
        stop(b);
    }
    SUBCASE("the replica has restarted from that snapshot") {
        b.instance = 9;
        b.build = {.begun_at = wrong.place.index, .doubted_from = 1};
        b.diverged_at = log.index;
        step();
    }
    SUBCASE("a former leader has taken it") {
        ++term;
        b.build.unagreed = {{wrong.place.index, wrong.state_hash}};
        diverge(b, log.index);
    }
    CHECK(answer(a).snapshots == std::vector{agreed});
    run(seconds(2));
    CHECK(kept("engine") == std::vector{agreed});
}

TEST_CASE_FIXTURE(
    ThreeWriters, "doubts: the last start stays and is named, until a sound replica replaces it") {
    const KeptSnapshot wrong = keep(b);
    begin = wrong.place.position;
    c.build.is_overruled = true;
    diverge(b, log.index);
    SUBCASE("under this leader") {}
    SUBCASE("under the next one, when the diverged replica has gone") {
        a.build.doubts = answer(a).doubts;
        stop(b);
        ++term;
    }
    run(seconds(2));
    CHECK(answer(a).snapshots == std::vector{wrong});
    CHECK(has(alarm(RetentionAlarmKind::kDoubted), "snapshot at index " + std::to_string(wrong.place.index)));
    CHECK(answer(c).ask == 0);
    CHECK(answer(a).ask != 0);
    const ReplicaHeartbeat starting{.name = "engine", .replica = "d", .instance = 9, .version = 1};
    CHECK_FALSE(retention.on_heartbeat(starting, {}));

    const KeptSnapshot sound = keep(a);
    run(seconds(1));
    CHECK(answer(starting).snapshots == std::vector{sound});
    CHECK(kept("engine") == std::vector{sound});
    CHECK(alarm(RetentionAlarmKind::kDoubted).empty());
}

TEST_CASE_FIXTURE(
    ThreeWriters, "doubts: nobody is told to end the replica that has not loaded the last start") {
    const KeptSnapshot wrong = keep(b);
    begin = wrong.place.position;
    c.build.begun_at = wrong.place.index;
    const std::uint64_t index = log.index;
    diverge(b, index);
    diverge(c, index);
    for (const std::string& text :
        {hold(), alarm(RetentionAlarmKind::kDisputed), alarm(RetentionAlarmKind::kDoubted)}) {
        CHECK(has(text, "fulmar sequencer continue engine"));
        CHECK_FALSE(has(text, "halt"));
        CHECK_FALSE(has(text, "'a'"));
    }
}

TEST_CASE_FIXTURE(
    ThreeWriters, "doubts: `continue` decides whose snapshots go when most replicas have diverged") {
    const KeptSnapshot of_a = keep(a);
    const KeptSnapshot of_b = keep(b);
    const std::uint64_t index = log.index;
    diverge(a, index);
    diverge(c, index);
    CHECK(has(hold(), "first end replica 'b'"));
    run(seconds(2));
    CHECK(answer(b).snapshots == std::vector{agreed});
    CHECK(kept("engine").size() == 3);
    SUBCASE("it revives them") {
        accept(true);
        CHECK(kept("engine") == std::vector{agreed, of_a});
    }
    SUBCASE("it sides with the order") {
        accept(false);
        CHECK(kept("engine") == std::vector{agreed, of_b});
    }
}

TEST_CASE_FIXTURE(ThreeWriters, "doubts: replicas that differ from each other outvote nobody") {
    const std::uint64_t index = log.index;
    diverge(a, index, 5);
    diverge(c, index, 6);
    CHECK(hold().empty());
}

TEST_CASE("doubts: votes and doubts come back as they were sent") {
    ReplicaHeartbeat request{.name = "engine"};
    SUBCASE("without a fault") {}
    SUBCASE("with one") {
        request.build.fault = {.callback = Callback::kMessage, .failure = Failure::kThrows, .index = 3};
    }
    request.build.vote = {1, 2};
    request.build.unagreed = {{3, 4}};
    request.build.doubts = {{5, 6, 7, true}, {8, 9, 10}};
    const Bytes bytes = encode_heartbeat(request);
    CHECK(decode_heartbeat(bytes) == request);
    const HeartbeatAnswer answer{.active = 1,
        .parking = ParkingInstructions{},
        .majority = StateVote{1, 2},
        .doubts = request.build.doubts};
    CHECK(decode_heartbeat_answer(encode_heartbeat_answer(answer)) == answer);
}

}  // namespace fulmar::sequencer::test
