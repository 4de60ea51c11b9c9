// What the members keep for the way back, and which snapshots count after a switch that reaches back.
#include "sequencer/order/rebuild.h"
#include "sequencer/order/rule_history.h"
#include "tests/unit/sequencer_retention/retention_scene.h"

namespace fulmar::sequencer::test {

TEST_CASE("way back: the former version keeps its log until its successor has an output of its own") {
    RetentionScene at(seconds(1));
    ReplicaHeartbeat& engine = at.start("engine", "a");
    const std::int64_t first = at.state.claims().find("engine")->first.position;
    const std::uint64_t index = at.here().index;
    at.put(rule_entry({}, engine.application, "engine", {ChangeKind::kInPlace, 1, 2, index, at.end, at.end}));
    engine.version = 2;
    at.step();
    const SourceId source = at.state.order().find("engine")->id;
    at.put(at.log.batch(source, 2, {{"inherited", kEverybody, index}}));
    at.keep(engine);
    at.grow(12);
    CHECK(at.released() == first);
    at.put(at.log.batch(source, 3, {{"inherited", kEverybody, index}, {"own", kEverybody, index + 1}}));
    at.grow(12);
    CHECK(at.released() > first);
}

TEST_CASE("way back: a version whose hand-over was cancelled is not called former") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    at.keep(engine);
    ReplicaHeartbeat& next = at.start("engine", "b", ReplicaRole::kStandby, 2);
    for (const ChangeKind kind : {ChangeKind::kBegun, ChangeKind::kCancelled}) {
        at.put(rule_entry({}, engine.application, "engine", {kind, 1, 2, at.here().index, at.end, at.end}));
    }
    at.stop(next);
    at.serve(engine, 40);
    CHECK(std::ranges::count(at.retention.view().holders, "cancelled version 2", &LogHolder::detail) == 1);
}

TEST_CASE("way back: a snapshot of the parked place outlasts hand-overs that are cancelled or undone") {
    RetentionScene at;
    ReplicaHeartbeat& engine = at.start("engine", "a");
    const KeptSnapshot own = at.keep(engine);
    KeptSnapshot incoming = own;
    incoming.version = 2;
    KeptSnapshot outgoing = own;
    outgoing.version = kVersionInTransit;
    const ClaimedApplication& application = *at.state.claims().find("engine");
    const auto starts = [&] { return find_starts(application, {.log_begin = own.place.position}); };
    const auto log = [&](RuleChange change) {
        change.logged_at = at.end;
        at.put(rule_entry({}, engine.application, "engine", change));
    };
    const auto hand_over = [&](ChangeKind end, const KeptSnapshot& start) {
        log({ChangeKind::kBegun, 1, 2, own.place.index, own.place.position - 1, 0, true});
        at.put(kept_entry({}, outgoing));
        at.put(kept_entry({}, incoming));
        CHECK(application.snapshots.size() == 3);
        log({end, 1, 2, own.place.index, own.place.position - 1, 0, true});
        REQUIRE(starts().size() == 1);
        CHECK(starts().front().snapshot == start);
    };
    hand_over(ChangeKind::kCancelled, own);
    hand_over(ChangeKind::kDone, incoming);
    const KeptSnapshot stale{.version = 2, .place = {at.end, own.place.index + 1}};
    CHECK(application.rules.admits(stale));

    log(undoing_of(application.rules).value_or(RuleChange{}));
    CHECK(application.snapshots == std::vector{own});
    CHECK(starts().size() == 1);
    RuleHistory history;
    for (const RuleChange& each : application.rules.changes()) {
        history.add(each);
    }
    CHECK(history.at(stale.place.position).active() == 2U);
    CHECK(history.at(at.end) == application.rules);

    ++incoming.checksum;
    hand_over(ChangeKind::kDone, incoming);
    CHECK_FALSE(application.rules.admits(stale));
}

}  // namespace fulmar::sequencer::test
