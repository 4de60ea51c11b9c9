// Which replica the leader asks for a snapshot, and when.
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("asks: a snapshot is due after a quarter of the limit, or after 512 MiB") {
    RetentionScene at;
    std::int64_t interval = RetentionScene::kLimit / 4;
    SUBCASE("a small limit") {}
    SUBCASE("a large limit") {
        at.room = {.claims = 16'384 * kMiB, .history = 16'384 * kMiB};
        interval = 512 * kMiB;
    }
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.step(interval - kMiB);
    CHECK(at.answer(engine).ask == 0);
    at.step(kMiB);
    const HeartbeatAnswer asked = at.answer(engine);
    CHECK(asked.ask != 0);
    at.step();
    CHECK(at.answer(engine).ask == asked.ask);
    at.keep(engine);
    CHECK(at.answer(engine).ask == 0);
}

TEST_CASE("asks: a standby is asked first, and writers take turns") {
    RetentionScene at;
    ReplicaHeartbeat& a = at.start("engine", "a");
    ReplicaHeartbeat& b = at.start("engine", "b");
    ReplicaHeartbeat& standby = at.start("engine", "s", ReplicaRole::kStandby);
    std::string order;
    for (int i = 0; i < 4; ++i) {
        standby.is_live = i < 2;
        at.grow(17);
        for (ReplicaHeartbeat* replica : {&a, &b, &standby}) {
            if (at.answer(*replica).ask != 0) {
                order += replica->replica;
                at.keep(*replica);
            }
        }
    }
    CHECK(order == "ssab");
}

TEST_CASE("asks: the next replica is asked only when the first one has failed or fallen silent") {
    RetentionScene at;
    ReplicaHeartbeat& a = at.start("engine", "a");
    ReplicaHeartbeat& b = at.start("engine", "b");
    at.grow(17);
    const std::uint64_t ask = at.answer(a).ask;
    REQUIRE(ask != 0);
    a.is_taking = true;
    at.run(seconds(30));
    CHECK(at.answer(b).ask == 0);
    SUBCASE("a failure") {
        a.is_taking = false;
        a.finished_ask = ask;
        a.failure = "the disk is full";
        at.step();
        CHECK(has(at.alarm(RetentionAlarmKind::kSnapshotFailed), "replica 'a': the disk is full"));
    }
    SUBCASE("silence") {
        at.stop(a);
        at.run(seconds(5));
        CHECK(at.answer(b).ask == 0);
        at.run(seconds(6));
    }
    SUBCASE("a new leader waits too") {
        ++at.term;
        at.run(seconds(5));
        CHECK(at.answer(b).ask == 0);
        at.stop(a);
        at.run(seconds(11));
    }
    CHECK(at.answer(b).ask != 0);
    at.keep(b);
    CHECK(at.retention.view().alarms.empty());
}

namespace {

/// The log grows, and each snapshot that the replica is asked for fails. Returns how many that were.
int serve_as_stub(RetentionScene& at, ReplicaHeartbeat& replica, int mebibytes) {
    int asks = 0;
    for (int i = 0; i < mebibytes; ++i) {
        at.grow(1);
        if (const std::uint64_t ask = at.answer(replica).ask; ask != 0) {
            ++asks;
            replica.finished_ask = ask;
            replica.failure = "take_snapshot threw";
            replica.is_stub = true;
            at.step();
        }
    }
    return asks;
}

}  // namespace

TEST_CASE("asks: an application that seemed to be a stub is asked again before gateways wait") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    REQUIRE(serve_as_stub(at, engine, 17) == 1);
    SUBCASE("after a pause") {
        at.run(seconds(31));
    }
    SUBCASE("after an interval of log") {
        at.grow(16);
    }
    SUBCASE("at the limit, where the claim waits for the answer") {
        at.grow(25);
        CHECK(serve_as_stub(at, engine, 20) == 2);
        at.grow(10);
    }
    CHECK(at.released() == 0);
    CHECK(at.answer(engine).ask != 0);
    engine.failure.clear();
    engine.is_stub = false;
    at.keep(engine);
    CHECK(at.has_no_other_alarm());
    CHECK(at.retention.view().applications.front().is_required);
    at.grow(17);
    CHECK(at.answer(engine).ask != 0);
}

TEST_CASE("asks: a stub keeps its whole log, and holds the gateways at the limit") {
    RetentionScene at;
    REQUIRE(serve_as_stub(at, at.start("engine", "a"), 17) == 1);
    at.grow(70);
    CHECK(at.retention.pressure() == LogPressure::kFull);
    CHECK(at.released() == 0);
}

TEST_CASE("asks: a stub fills the log until a corrected build has a snapshot") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    CHECK(serve_as_stub(at, engine, 70) == 4);
    CHECK(at.answer(engine).ask == 0);
    CHECK(has(at.alarm(RetentionAlarmKind::kUnusable), "take_snapshot threw"));
    CHECK(at.retention.pressure() == LogPressure::kFull);
    CHECK(at.released() == 0);

    at.stop(engine);
    ReplicaHeartbeat& mended = at.start("engine", "a");
    at.step();
    CHECK(at.answer(mended).ask != 0);
    at.keep(mended);
    CHECK(at.has_no_other_alarm());
    CHECK(at.retention.view().applications.front().is_required);
}

TEST_CASE("asks: a replica with --from-start is never asked, and keeps its log unless it is optional") {
    RetentionScene at;
    at.replicas.push_back(
        {.name = "engine", .replica = "a", .instance = 1, .from_start = true, .is_live = true});
    at.step();
    at.put(at.log.open("engine", SourceKind::kGroup, 1, "a"));
    at.put(at.log.batch(2, 1, {{"answer"}}));
    at.grow(100);
    CHECK(at.answer(at.replicas[0]).ask == 0);
    CHECK(at.retention.pressure() == LogPressure::kFull);
    CHECK(at.released() == 0);
    at.put(rule_entry({}, 1, "engine", {.kind = ChangeKind::kOptional}));
    at.grow(30);
    CHECK(at.retention.pressure() == LogPressure::kNone);
    CHECK(has(at.alarm(RetentionAlarmKind::kLost), "--from-start"));
}

TEST_CASE("asks: no snapshot is taken or dropped while the replicas are evenly split") {
    RetentionScene at;
    ReplicaHeartbeat& a = at.start("engine", "a");
    ReplicaHeartbeat& b = at.start("engine", "b");
    const KeptSnapshot older = at.keep(a);
    at.grow(10);
    at.keep(a);
    at.put(at.log.diverged(2, static_cast<std::int64_t>(b.instance), at.log.index, 1, 2));
    at.grow(60);
    CHECK(at.answer(a).is_forbidden);
    CHECK(at.answer(a).ask == 0);
    CHECK_FALSE(at.retention.may_keep(at.snapshot_here(a), "a", {}));
    CHECK_FALSE(at.retention.withdraw("engine", older.place.index));
    CHECK(at.released() <= older.place.position);
    CHECK(has(at.alarm(RetentionAlarmKind::kDisputed), "fulmar sequencer continue engine"));

    at.put(at.log.instruct(ControlVerb::kContinue, "engine"));
    at.step();
    CHECK(at.answer(b).ask == 0);
    CHECK(at.answer(a).ask != 0);
}

TEST_CASE("asks: an operator's demand is met only by a snapshot that is asked after it") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.grow(17);
    REQUIRE(at.answer(engine).ask != 0);
    const std::uint64_t after = at.retention.last_ask();
    const auto demand = [&] {
        return at.retention.demand_snapshot(engine.application, engine.instance, after);
    };
    CHECK_FALSE(demand());
    at.keep(engine);
    CHECK_FALSE(demand());
    CHECK(at.answer(engine).ask > after);
    at.keep(engine);
    CHECK(demand() == "");
    CHECK(at.answer(engine).ask == 0);
    CHECK(
        at.retention.demand_snapshot(engine.application, 0, after) == "no replica is running, so start one");
}

TEST_CASE("asks: a snapshot that all members have lost is replaced at once, and is not withdrawn") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    const KeptSnapshot held = at.keep(engine);
    at.lost = {at.keep(engine), at.keep(engine)};
    at.room.limited_by = 0;  // Each version then keeps only two.
    at.step();
    CHECK(at.kept("engine").front() == held);
    CHECK(at.retention.view().applications.front().starts_from == held.place.position);
    CHECK(has(at.alarm(RetentionAlarmKind::kSnapshotsLacking),
        "snapshot of 'engine' at index " + std::to_string(at.lost.back().place.index)));
    REQUIRE(at.answer(engine).ask != 0);
    const Status withdrawn = at.retention.withdraw("engine", at.lost.back().place.index);
    REQUIRE_FALSE(withdrawn);
    CHECK(has(withdrawn.error().message, "is lost"));

    const KeptSnapshot next = at.keep(engine);
    at.step();
    CHECK(at.kept("engine") == std::vector{held, next});
    CHECK(at.answer(engine).withdrawn_at == 0);
    CHECK(at.answer(engine).ask == 0);
    CHECK(at.retention.view().alarms.empty());
}

TEST_CASE("retention: an operator frees the log before an application's newest snapshot that is held") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& engine = at.start("engine", "a");
    ReplicaHeartbeat& risk = at.start("risk", "a");
    const auto drop_earlier = [&at](std::string_view name) {
        for (int steps = 0; !at.retention.drop_earlier(name); at.step()) {
            REQUIRE(++steps < 10);
        }
        at.run(seconds(2));
    };
    const KeptSnapshot first = at.keep(engine);
    at.keep(risk);
    at.grow(4);
    const KeptSnapshot last = at.keep(engine);
    at.keep(risk);

    at.lost = {last};
    drop_earlier("engine");
    CHECK(at.kept("engine") == std::vector{first, last});
    CHECK(at.released() <= first.place.position);

    at.lost.clear();
    drop_earlier("engine");
    CHECK(at.kept("engine") == std::vector{last});
    CHECK(at.kept("risk").size() == 2);
    drop_earlier("");
    CHECK(at.kept("risk").size() == 1);
    CHECK(at.released() > first.place.position + 3 * kMiB);
    CHECK(at.answer(engine).withdrawn_at == 0);
}

TEST_CASE("asks: an application whose snapshots are all lost is told that it cannot start again") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.serve(engine, 60);
    at.run(seconds(2));
    at.lost = at.kept("engine");
    at.stop(engine);
    at.run(seconds(3));
    CHECK(has(at.alarm(RetentionAlarmKind::kSnapshotsLacking), "only a replica that runs"));
    CHECK(has(at.alarm(RetentionAlarmKind::kLost), "cannot start again"));
    // A replica's folder may still have it.
    REQUIRE_FALSE(at.kept("engine").empty());
    CHECK(at.kept("engine").back() == at.lost.back());
    CHECK(at.released() <= at.lost.back().place.position);
}

TEST_CASE("asks: a replica that falls silent when it is asked is said to be silent") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    const std::uint64_t after = at.retention.last_ask();
    const std::uint64_t instance = engine.instance;
    const auto demand = [&] { return at.retention.demand_snapshot(engine.application, instance, after); };
    REQUIRE_FALSE(demand());
    at.step();
    at.stop(engine);
    at.run(seconds(10));
    (void)demand();
    CHECK(has(demand().value_or(""), "state_hash"));
}

}  // namespace fulmar::sequencer::test
