// How replicas register, and which snapshots the leader accepts and withdraws.
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {
namespace {

template <class T>
std::string refusal_of(const Result<T>& result) {
    return result ? "" : result.error().message;
}

}  // namespace

TEST_CASE("heartbeat: requests and answers come back as they were sent") {
    const ReplicaHeartbeat request{"engine", "a", 1, 2, 3, ReplicaRole::kStandby, true, false, true, 4, 5,
        true, 6, true, 7, "why", true};
    const Bytes bytes = encode_heartbeat(request);
    CHECK(decode_heartbeat(bytes) == request);
    // A heartbeat without the parts that every replica of 0.5.0 sends is malformed.
    for (std::size_t length = 0; length < bytes.size(); ++length) {
        CHECK_FALSE(decode_heartbeat(std::span(bytes).first(length)));
    }
    const HeartbeatAnswer answer{Standing::kRegistered, 1, {2, 3, 4}, 5, 6, 7, 8,
        {{1, 2, {3, 4, 5}, 6, 7, 8, 9, 10, 11}, {}}, 9, 10, true};
    CHECK(decode_heartbeat_answer(encode_heartbeat_answer(answer)) == answer);
    CHECK_FALSE(decode_heartbeat_answer(bytes));
}

TEST_CASE("heartbeat: the replica's member follows everything that an older leader reads") {
    ReplicaHeartbeat told{.name = "engine"};
    const Bytes without = encode_heartbeat(told);
    CHECK(decode_heartbeat(without) == told);
    told.member = 0;
    const Bytes with = encode_heartbeat(told);
    CHECK(decode_heartbeat(with) == told);
    CHECK(std::ranges::equal(std::span(with).first(without.size()), without));
}

TEST_CASE("heartbeat: the words about quick starts follow everything that an older build reads") {
    ReplicaHeartbeat told{.name = "engine"};
    SUBCASE("without a member") {}
    SUBCASE("with a member") {
        told.member = 2;
    }
    const Bytes without = encode_heartbeat(told);
    told.restart = {seconds(12), milliseconds(30), QuickSnapshots::kResting};
    const Bytes with = encode_heartbeat(told);
    CHECK(decode_heartbeat(with) == told);
    CHECK(std::ranges::equal(std::span(with).first(without.size()), without));

    // The leader adds the two times up.
    told.restart = {nanoseconds(INT64_MAX), nanoseconds(-1)};
    CHECK(decode_heartbeat(encode_heartbeat(told)).value().restart ==
          RestartReport{nanoseconds(INT64_MAX / 4)});

    HeartbeatAnswer answer{.application = 1, .active = 1, .parking = ParkingInstructions{}, .level = 6};
    const Bytes unasked = encode_heartbeat_answer(answer);
    CHECK(decode_heartbeat_answer(unasked) == answer);
    answer.asks_quick_snapshot = true;
    const Bytes asked = encode_heartbeat_answer(answer);
    CHECK(decode_heartbeat_answer(asked) == answer);
    CHECK(std::ranges::equal(std::span(asked).first(unasked.size()), unasked));
}

TEST_CASE("heartbeat: the first replica fixes the first place for all") {
    RetentionScene at;
    at.grow(100);
    const Place oldest = at.state.claims().released();
    REQUIRE(oldest.position > 0);
    ReplicaHeartbeat first{.name = "late", .replica = "a", .instance = 1};
    Place expected = oldest;
    SUBCASE("the oldest") {}
    SUBCASE("now") {
        first.starts_now = true;
        expected = at.here();
    }
    SUBCASE("the beginning, for a replica that already runs") {
        first.has_begun = true;
        expected = {};
    }
    SUBCASE("the beginning, for a name that the order has") {
        at.put(at.log.open("late", SourceKind::kGroup, 9, "old"));
        first.starts_now = true;
        expected = {};
    }
    CHECK(at.retention.on_heartbeat(first, {}).error().code == ErrorCode::kResourceTemporarilyUnavailable);
    at.step();
    CHECK(at.answer(first).first == expected);
    CHECK(at.answer({.name = "late", .replica = "b", .instance = 2, .starts_now = true}).first == expected);
}

TEST_CASE("heartbeat: a new application that needs its first index is not registered without it") {
    RetentionScene at;
    const auto told = [](std::string name) {
        const ReplicaHeartbeat own{.name = std::move(name), .program = {.digest = 7, .needs_first = true}};
        CHECK(decode_heartbeat(encode_heartbeat(own)) == own);
        return own;
    };
    at.grow(10);
    CHECK_FALSE(at.retention.on_heartbeat(told("early"), {}));
    at.step();
    CHECK(at.answer(told("early")).first == Place{});
    at.grow(100);
    const HeartbeatAnswer answer = at.answer(told("late"));
    CHECK(answer.standing == Standing::kPurged);
    CHECK(decode_heartbeat_answer(encode_heartbeat_answer(answer)) == answer);
    at.step();
    CHECK(at.state.claims().find("late") == nullptr);
}

TEST_CASE("heartbeat: a replica that has read beyond a cut is not heard, even when the new log is longer") {
    RetentionScene at;
    ReplicaHeartbeat told = at.start("engine", "a");
    const std::int64_t cut = at.here().position;
    at.restore_at(cut);
    at.grow(1);
    const auto is_heard = [&](cluster::HistoryId history, std::int64_t position) {
        told.history_high = history.high;
        told.history_low = history.low;
        told.read_until = position;
        const ReplicaHeartbeat sent = decode_heartbeat(encode_heartbeat(told)).value_or(ReplicaHeartbeat{});
        const bool is_informed = at.retention.inform(sent, {}).has_value();
        CHECK(at.retention.on_heartbeat(sent, {}).has_value() == is_informed);
        return is_informed;
    };
    CHECK(is_heard({1, 2}, cut));
    CHECK_FALSE(is_heard({1, 2}, cut + 64));
    CHECK(is_heard({3, 4}, cut + 64));
    CHECK_FALSE(is_heard({5, 6}, 0));
    CHECK(is_heard({}, cut + 64));
}

TEST_CASE("heartbeat: two names that register together get two ids") {
    RetentionScene at;
    at.replicas = {{.name = "one", .instance = 1}, {.name = "two", .instance = 2}};
    at.run(seconds(1));
    CHECK(at.answer(at.replicas[0]).application == 1);
    CHECK(at.answer(at.replicas[1]).application == 2);
}

TEST_CASE("heartbeat: an application that joins a full log has time for its first snapshot") {
    RetentionScene at;
    at.grow(100);
    ReplicaHeartbeat& late = at.start("late", "a");
    const Place first = at.answer(late).first;
    at.grow(2);
    CHECK(at.said.empty());
    at.grow(6);
    CHECK(at.released() == first.position);
    CHECK(at.retention.pressure() == LogPressure::kNone);
    CHECK(at.answer(late).ask != 0);
    at.grow(1);
    CHECK(has(at.alarm(RetentionAlarmKind::kFourFifths), "at 83.9 MB gateways' messages will be held"));
    CHECK_FALSE(has(at.alarm(RetentionAlarmKind::kFourFifths), "retire"));
}

TEST_CASE("heartbeat: a name is refused if it is a gateway's, another principal's, or too long") {
    RetentionScene at;
    CHECK(has(refusal_of(at.retention.on_heartbeat({.name = "gate"}, {})), "belongs to a gateway"));
    CHECK(has(refusal_of(at.retention.on_heartbeat({.name = ""}, {})), "needs a name"));
    CHECK(has(refusal_of(at.retention.on_heartbeat({.name = std::string(256, 'x')}, {})), "255"));
    ReplicaHeartbeat feed{.name = "feed", .instance = 1, .application = 1, .role = ReplicaRole::kObserver};
    (void)at.retention.on_heartbeat(feed, raw("alice"));
    at.step();
    CHECK(at.retention.on_heartbeat(feed, raw("alice")));
    CHECK(has(refusal_of(at.retention.on_heartbeat(feed, raw("bob"))), "another principal"));
    CHECK(
        has(refusal_of(at.retention.may_keep(at.snapshot_here(feed), "", raw("bob"))), "another principal"));
    CHECK(at.retention.may_keep(at.snapshot_here(feed), "", raw("alice")));

    // The members' setting overrules the log.
    at.named_logins = {{"feed", "bob"}, {"new", "bob"}};
    CHECK(at.retention.on_heartbeat(feed, raw("bob")));
    CHECK(has(refusal_of(at.retention.on_heartbeat(feed, raw("alice"))), "sequencer.logins"));
    CHECK(
        has(refusal_of(at.retention.may_keep(at.snapshot_here(feed), "", raw("alice"))), "sequencer.logins"));
    CHECK(has(refusal_of(at.retention.on_heartbeat({.name = "new"}, raw("alice"))), "sequencer.logins"));
}

TEST_CASE("heartbeat: a retired application's replicas are told, and a new one begins after the retirement") {
    RetentionScene at;
    ReplicaHeartbeat& former = at.start("engine", "a");
    const KeptSnapshot snapshot = at.keep(former);
    at.put(at.log.halted(2));
    const Place retired = at.here();
    REQUIRE(at.retention.log_retired("engine"));
    at.commit();
    at.run(seconds(1));
    CHECK(at.answer(former).standing == Standing::kRetired);
    CHECK(at.state.claims().is_retired("engine"));
    CHECK(at.retention.view().holders.empty());
    CHECK(has(refusal_of(at.retention.may_keep(snapshot, "a", {})), "retired"));

    const HeartbeatAnswer answer = at.answer(at.start("engine", "a", ReplicaRole::kStandby));
    CHECK(answer.application == former.application + 1);
    CHECK(answer.first == retired);
    CHECK(answer.snapshots.empty());
    CHECK_FALSE(at.state.claims().is_retired("engine"));
}

TEST_CASE("heartbeat: a snapshot is refused if it is of another history, released, or in conflict") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& engine = at.start("engine", "a");
    KeptSnapshot early = at.snapshot_here(engine);
    at.serve(engine, 40);
    CHECK(has(refusal_of(at.retention.may_keep(early, "a", {})), "already released"));
    KeptSnapshot other = at.snapshot_here(engine);
    other.history_low = 9;
    CHECK(has(refusal_of(at.retention.may_keep(other, "a", {})), "another history"));
    other = at.snapshot_here(engine);
    ++other.place.index;
    CHECK(at.retention.may_keep(other, "a", {}).error().code == ErrorCode::kResourceTemporarilyUnavailable);
    other = at.snapshot_here(engine);
    other.place.time_ns = INT64_MIN;
    CHECK(has(refusal_of(at.retention.may_keep(other, "a", {})), "before 1970"));
    other = at.kept("engine").back();
    CHECK(at.retention.may_keep(other, "a", {}));
    ++other.checksum;
    CHECK(has(refusal_of(at.retention.may_keep(other, "a", {})), "another snapshot of this index"));
}

TEST_CASE("heartbeat: an operator withdraws a snapshot, but not a required application's only way to start") {
    RetentionScene at(Duration{});
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.serve(engine, 60);
    at.run(seconds(2));
    const std::vector<KeptSnapshot> kept = at.kept("engine");
    REQUIRE(kept.size() == 2);
    CHECK(has(refusal_of(at.retention.withdraw("engine", 1)), "no snapshot at index 1"));
    CHECK(has(refusal_of(at.retention.withdraw("gate", 1)), "keep no snapshots"));
    REQUIRE(at.retention.withdraw("engine", kept[1].place.index));
    at.step();
    CHECK(at.answer(engine).snapshots == std::vector{kept[0]});
    CHECK(at.answer(engine).withdrawn_at > kept[1].place.index);
    CHECK(has(refusal_of(at.retention.withdraw("engine", kept[1].place.index)), "withdrawn already"));
    CHECK(has(refusal_of(at.retention.withdraw("engine", kept[0].place.index)), "could not start again"));
}

TEST_CASE("heartbeat: a snapshot is withdrawn when its replica turns out to have diverged before it") {
    RetentionScene at;
    ReplicaHeartbeat& standby = at.start("engine", "s", ReplicaRole::kStandby);
    const KeptSnapshot good = at.keep(standby);
    at.step();
    const KeptSnapshot bad = at.keep(standby);
    standby.diverged_at = bad.place.index;
    standby.build.doubted_from = good.place.index + 1;
    CHECK(at.answer(standby).snapshots == std::vector{good});
    at.run(seconds(2));
    CHECK(at.kept("engine") == std::vector{good});
    CHECK(has(refusal_of(at.retention.may_keep(at.snapshot_here(standby), "s", {})), "diverged"));
}

TEST_CASE("heartbeat: an application is retired only on purpose, and never together with a backup") {
    RetentionScene at;
    at.start("engine", "a");
    CHECK(at.retention.may_retire("gate", false));
    CHECK(has(refusal_of(at.retention.may_retire("engine", false)), "add --give-up"));
    CHECK(at.retention.may_retire("engine", true));
    CHECK(has(refusal_of(at.retention.may_retire("nightly", false)), "no application, gateway or backup"));
    at.backup_claims = {{.name = "engine"}, {.name = "nightly"}};
    CHECK(at.retention.may_retire("nightly", false));
    CHECK(has(refusal_of(at.retention.may_retire("engine", true)), "`fulmar backup retire`"));
}

}  // namespace fulmar::sequencer::test
