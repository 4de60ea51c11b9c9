// What holds the log, what gives way at the limit, and which alarms say so.
#include "sequencer/order/encoded.h"
#include "sequencer/retention/thinning.h"
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {

using Alarm = RetentionAlarmKind;
constexpr std::int64_t kLimit = RetentionScene::kLimit;

TEST_CASE("release: an open hand-over's snapshot does not make the one before it dispensable") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.serve(engine, 100);
    while (at.kept("engine").size() > 1) {
        at.put(dropped_entry({}, at.kept("engine").front(), DropCause::kThinned));
    }
    const Place usable = at.kept("engine").front().place;
    at.put(rule_entry(
        {}, engine.application, "engine", {ChangeKind::kBegun, 1, 2, at.here().index, at.end, at.end}));
    at.put(kept_entry({}, at.snapshot_here(engine)));
    at.step();
    CHECK(at.retention.view().applications.front().starts_from == usable.position);
    const Status withdrawn = at.retention.withdraw("engine", usable.index);
    REQUIRE(!withdrawn);
    CHECK(has(withdrawn.error().message, "could not start again"));
}

TEST_CASE(
    "retention: without claims the log is kept up to the limit, and members take a snapshot at each quarter") {
    RetentionScene at;
    at.grow(60);
    CHECK(at.released() == 0);
    CHECK(at.members_snapshots == 3);
    at.grow(40);
    CHECK(at.end - at.released() >= kLimit);
    CHECK(at.end - at.released() <= kLimit + kLimit / 8);
    CHECK(at.retention.view().is_shortened);
}

TEST_CASE("retention: an alarm comes at half of the limit if the only copy of the log will go early") {
    RetentionScene at;
    at.grow(30);
    CHECK(at.said.empty());
    at.grow(5);
    CHECK(at.released() == 0);
    CHECK(has(at.alarm(Alarm::kShortened), "no backup has the log"));
    at.backup_claims.push_back({.name = "tape", .position = at.end});
    at.run(seconds(1));
    CHECK(at.retention.view().alarms.empty());
}

TEST_CASE("retention: a log that stays for its whole retention raises no alarm") {
    RetentionScene at(seconds(40));
    for (int i = 0; i < 100; ++i) {
        at.grow(1);
        at.run(seconds(1));
    }
    CHECK(at.end - at.released() > kLimit / 2);
    CHECK(at.said.empty());
}

TEST_CASE("retention: a time that an operator has set releases the log, and has an alarm when it gives way") {
    RetentionScene at(seconds(30));
    at.grow(20);
    CHECK(at.released() == 0);
    at.run(seconds(32));
    CHECK(at.released() >= 20 * kMiB);
    CHECK(at.retention.view().time_kept >= seconds(30));
    CHECK(at.said.empty());
    at.grow(100);
    CHECK(has(at.alarm(Alarm::kShortened), "delete it before `sequencer.retention` (30.0 s)"));
    CHECK(at.said_only_copy == 1);
    CHECK(at.said.empty());
}

TEST_CASE("retention: an application claims the log from the older of its last two snapshots") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.grow(5);
    CHECK(at.released() == at.answer(engine).first.position);
    const KeptSnapshot first = at.keep(engine);
    at.grow(5);
    const KeptSnapshot second = at.keep(engine);
    at.grow(5);
    CHECK(at.released() > first.place.position - kMiB);
    CHECK(at.released() <= first.place.position);
    at.keep(engine);
    at.run(seconds(2));
    CHECK(at.released() > second.place.position - kMiB);
    CHECK(at.released() <= second.place.position);
    CHECK(at.kept("engine").size() == 2);
}

TEST_CASE(
    "retention: an application that takes its snapshots raises no alarm, and the older ones are thinned") {
    RetentionScene at;
    at.room = {.claims = 1024 * kMiB, .history = 1024 * kMiB};
    ReplicaHeartbeat& engine = at.start("engine", "a");
    const KeptSnapshot oldest = at.keep(engine);
    for (int i = 0; i < 30; ++i) {
        at.grow(1);
        at.keep(engine);
    }
    CHECK(at.kept("engine").size() == 2 + kOlderSnapshotsMax);
    CHECK(at.kept("engine").front() == oldest);
    at.room = {.claims = kLimit, .history = kLimit, .limited_by = 1};
    at.serve(engine, 200);
    CHECK(at.kept("engine").size() == 2);
    CHECK(at.retention.pressure() == LogPressure::kNone);
    CHECK(at.said.empty());
}

TEST_CASE("retention: a required application keeps its last snapshot, and holds the gateways at the limit") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.keep(engine);
    at.grow(10);
    const KeptSnapshot last = at.keep(engine);
    ReplicaHeartbeat returning = engine;
    at.stop(engine);
    at.grow(25);
    CHECK(has(at.alarm(Alarm::kHalf), "application 'engine' (version 1) holds 36.7 MB"));
    at.grow(20);
    CHECK(has(at.alarm(Alarm::kFourFifths), "gateways' messages will be held"));
    at.grow(18);
    CHECK(at.retention.pressure() == LogPressure::kNone);
    at.grow(30);
    CHECK(at.retention.pressure() == LogPressure::kFull);
    CHECK(at.retention.filled_by() == "engine");
    CHECK(at.released() <= last.place.position);
    CHECK(at.kept("engine") == std::vector{last});
    CHECK(at.said.size() == 3);

    SUBCASE("until it has a new snapshot") {
        CHECK(at.answer(returning).ask != 0);
        at.keep(returning);
    }
    SUBCASE("until it is retired") {
        at.put(at.log.halted(at.state.order().find("engine")->id));
        at.step();
        CHECK(at.retention.pressure() == LogPressure::kFull);
        REQUIRE(at.retention.log_retired("engine"));
    }
    at.run(seconds(2));
    CHECK(at.retention.pressure() == LogPressure::kNone);
    CHECK(at.released() > last.place.position);
    CHECK(at.has_no_other_alarm());
}

TEST_CASE("retention: other claims give way at the limit, and an alarm names them") {
    RetentionScene at(seconds(1));
    std::string holder;
    SUBCASE("an observer") {
        at.start("feed", "x", ReplicaRole::kObserver);
        holder = "observer 'feed'";
    }
    SUBCASE("a backup") {
        at.backup_claims.push_back({.name = "tape", .position = at.end});
        holder = "backup 'tape'";
    }
    SUBCASE("an old replica") {
        at.put(at.log.open("engine", SourceKind::kGroup, 7, "a"));
        at.put(at.log.batch(2, 1, {{"answer"}}));
        at.begin = at.released();
        const auto stamp = at.log.tick();
        at.put(encoded<Snapshot>(1, [&](sbe::Encoder<Snapshot>& to) {
            const auto tick = sbe::Decoder<Tick>::decode(stamp);
            to.set<"index">(tick->get<"index">()).set<"time">(tick->get<"time">());
            to.set<"source">(2).set<"position">(at.end).data<"replica">("a");
        }));
        holder = "application 'engine' (replica 'a')";
    }
    const std::int64_t claimed = at.end;
    at.grow(55);
    CHECK(at.released() <= claimed);
    CHECK(has(at.alarm(Alarm::kFourFifths), holder));
    at.grow(45);
    CHECK(at.retention.pressure() == LogPressure::kNone);
    CHECK(has(at.alarm(Alarm::kLost), holder));
    CHECK(at.end - at.released() < 16 * kMiB);
}

TEST_CASE("retention: a version claims the log only while it has been seen within the retention") {
    RetentionScene at(seconds(20));
    ReplicaHeartbeat& former = at.start("engine", "a");
    const KeptSnapshot of_former = at.keep(former);
    ReplicaHeartbeat& present = at.start("engine", "b", ReplicaRole::kWriter, 2);
    at.stop(former);
    for (int i = 0; i < 3; ++i) {
        at.grow(1);
        at.keep(present);
    }
    at.run(seconds(10));
    CHECK(at.retention.view().holders.size() == 2);
    CHECK(at.retention.view().holders.front().kind == HolderKind::kOptional);
    at.run(seconds(20));
    CHECK(at.released() > of_former.place.position);
    REQUIRE(at.retention.view().holders.size() == 1);
    CHECK(at.retention.view().holders.front().detail == "version 2");
    CHECK(at.said.empty());
}

TEST_CASE("retention: a former version and --from-start give way without an alarm") {
    RetentionScene at;
    ReplicaHeartbeat& former = at.start("engine", "a");
    at.keep(former);
    ReplicaHeartbeat& present = at.start("engine", "b", ReplicaRole::kWriter, 2);
    at.stop(former);
    at.replicas.push_back({.name = "engine",
        .replica = "c",
        .instance = 9,
        .version = 2,
        .role = ReplicaRole::kStandby,
        .from_start = true,
        .is_live = true});
    at.serve(present, 40);
    CHECK(std::ranges::count(at.retention.view().holders, "former version 1", &LogHolder::detail) == 1);
    at.serve(present, 60);
    CHECK(at.released() > 0);
    CHECK(at.said.empty());
}

TEST_CASE("retention: an optional application that is down keeps its claim until the limit") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& observer = at.start("feed", "x", ReplicaRole::kObserver);
    const KeptSnapshot last = at.keep(observer);
    at.stop(observer);
    at.grow(10);
    at.run(seconds(60));
    CHECK(at.kept("feed") == std::vector{last});
    CHECK(at.released() <= last.place.position);
    at.grow(60);
    at.run(seconds(60));
    CHECK(has(at.alarm(Alarm::kLost), "give up its state with `fulmar sequencer retire feed`"));
}

TEST_CASE("retention: an upgraded log does not say when it began") {
    RetentionScene at;
    at.forget_creation();
    at.run(seconds(10));
    CHECK(at.retention.view().oldest.time_ns == 0);
    CHECK(at.retention.view().time_kept >= seconds(10));
}

TEST_CASE("retention: a canary's snapshot does not replace the last one of the version that writes") {
    RetentionScene at;
    ReplicaHeartbeat& writer = at.start("engine", "a");
    const KeptSnapshot own = at.keep(writer);
    at.stop(writer);
    at.serve(at.start("engine", "canary", ReplicaRole::kStandby, 2), 100);
    CHECK(at.released() <= own.place.position);
    CHECK(at.retention.pressure() == LogPressure::kFull);
}

TEST_CASE("retention: a replica that catches up holds its log, but not without progress") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& engine = at.start("engine", "a");
    ReplicaHeartbeat& slow = at.start("engine", "b", ReplicaRole::kStandby);
    slow.is_live = false;
    slow.needs_from = at.end;
    at.serve(engine, 50);
    CHECK(at.released() <= slow.needs_from);
    at.run(seconds(60));
    CHECK(at.released() > slow.needs_from);
}

TEST_CASE("retention: an application that has never registered keeps its log beyond the retention") {
    RetentionScene at(seconds(2));
    at.put(at.log.open("engine", SourceKind::kGroup, 7, "a"));
    at.put(at.log.batch(2, 1, {{"answer"}}));
    std::int64_t claimed = 0;
    SUBCASE("without a snapshot") {
        REQUIRE(at.released() == 0);
    }
    SUBCASE("with one in its folder") {
        claimed = at.end;
        const auto stamp = at.log.tick();
        at.put(encoded<Snapshot>(1, [&](sbe::Encoder<Snapshot>& to) {
            const auto tick = sbe::Decoder<Tick>::decode(stamp);
            to.set<"index">(tick->get<"index">()).set<"time">(tick->get<"time">());
            to.set<"source">(2).set<"position">(at.end).data<"replica">("a");
        }));
    }
    at.put(at.log.gone(2));
    at.grow(20);
    at.run(seconds(30));
    CHECK(at.released() <= claimed);
    CHECK(std::ranges::count(at.retention.view().holders, HolderKind::kOldReplica, &LogHolder::kind) == 1);
}

TEST_CASE("retention: a follower and the first level log nothing") {
    RetentionScene at(Duration{});
    SUBCASE("a follower") {
        at.term = 0;
    }
    SUBCASE("the first level") {
        at.lower_level();
    }
    at.grow(100);
    CHECK(at.released() < kMiB);
    CHECK(at.members_snapshots == 0);
}

TEST_CASE("retention: one follower's full disk shortens the history, but costs no claim and holds nobody") {
    const auto limits = [](std::vector<MemberRoom> rooms) { return limits_of(rooms, 2, kMiB); };
    const MemberRoom wide{0, kLimit};
    const MemberRoom full{1, kLimit, 0, true};
    LogLimits found = limits({wide, full, {2, kLimit, 300 * kMiB}});
    CHECK(found.claims == kLimit);
    CHECK(found.history == kMiB);
    CHECK(found.at_reserve == 1);
    CHECK_FALSE(found.holds_gateways);
    CHECK_FALSE(found.limited_by);

    found = limits({wide, full, {2, kLimit, 30 * kMiB}});
    CHECK(found.claims == 20 * kMiB);
    CHECK(found.limited_by == 2);
    CHECK(limits({wide, full, {2, kLimit, 0, true}}).holds_gateways);
    CHECK(limits({full, wide, wide}).holds_gateways);
    CHECK(limits({{0, 0}}).claims == kMiB);
    CHECK_FALSE(limits({{0, INT64_MAX}}).limited_by);

    RetentionScene at;
    at.room = limits({full, wide, wide});
    at.step();
    CHECK(at.retention.pressure() == LogPressure::kReserve);
    CHECK(has(at.alarm(Alarm::kReserve), "member 1"));
}

}  // namespace fulmar::sequencer::test
