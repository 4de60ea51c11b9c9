#include "scripted_application.h"
#include "sequencer/application/rehearsal.h"

namespace fulmar::sequencer::test {
namespace {

/// The gateway is source 1, and the application source 2. One replica has begun with the acceptance. Another
/// and a rehearsal learn of it from the log.
struct AcceptedScene {
    AcceptedScene() {
        change.set_number(1);
        Rules rules;
        rules.apply(change);
        started.rules().begin_under(rules, 1, 0);
        for (const auto& replica : host.replicas()) {
            replica->rules().set_application(1);
            replica->set_max_length(8);
        }
        apply(log.open("gate"));
        apply(log.open("engine", SourceKind::kGroup, 2, "a"));
    }
    void apply(const Bytes& event) { REQUIRE(host.apply(event, host.position() + 1)); }
    void accept() {
        while (log.index < change.index) {
            apply(log.tick());
        }
        for (const auto& replica : host.replicas()) {
            replica->on_change(1, change, log.index);
        }
    }

    RuleChange change{.kind = ChangeKind::kAccepted, .index = 16, .logged_at = 100};
    OrderLog log;
    Scripted first;
    Scripted second;
    Scripted third;
    ApplicationHost host{{.compare_interval = 4}};
    Replica& started = host.add("engine", 1, first);
    Replica& running = host.add("engine", 1, second);
    Rehearsal rehearsal{host, "engine", 1, third};
};

}  // namespace

TEST_CASE("acceptance: the rest of a cause gets the log's numbers, and all hashes agree afterwards") {
    AcceptedScene at;
    at.apply(at.log.batch(1, 1, {{"reply a;reply b"}, {"reply c;reply d"}, {"reply e"}}));
    std::uint64_t next = 0;
    SUBCASE("the log has fewer") {
        at.apply(at.log.batch(2, 1, {{"x", 1, 4}}));
        next = 2;
    }
    SUBCASE("the log has more") {
        at.apply(at.log.batch(2, 1, {{"a", 1, 3}, {"b", 1, 3}, {"x", 1, 3}, {"c", 1, 4}}));
        next = 5;
    }
    CHECK(at.running.divergence());
    CHECK_FALSE(at.host.may_snapshot(at.started));
    at.accept();
    CHECK(at.started.states().state_hash() == at.running.states().state_hash());
    CHECK(at.started.states().state_hash() == at.rehearsal.replica().states().state_hash());
    at.apply(at.log.batch(2, next, {{"d", 1, 4}, {"e", 1, 5}}));
    for (const Replica* replica : {&at.started, &at.running}) {
        CHECK(at.host.may_snapshot(*replica));
        CHECK(replica->outbox().size() == 0);
    }
}

TEST_CASE("acceptance: a replica that is parked before it hands over with the log's numbers") {
    AcceptedScene at;
    at.apply(at.log.batch(1, 1, {{"reply a;reply b"}, {"reply c;reply d"}}));
    at.apply(at.log.batch(2, 1, {{"x", 1, 4}}));
    Rules rules;
    rules.apply(at.change);
    rules.apply({ChangeKind::kBegun, 1, 2, at.host.index(), at.host.position() - 1, 200, true});
    at.started.rules().learn_switches(rules, {at.host.position(), at.host.index(), 0});
    REQUIRE(at.started.rules().hand_over());
    CHECK(at.started.outbox().first() == 2);
    CHECK(at.started.outbox().size() == 1);
}

TEST_CASE("acceptance: only later hashes are compared") {
    AcceptedScene at;
    at.apply(at.log.batch(1, 1, {{"a"}, {"b"}}));
    at.apply(at.log.state_hash(2, 4, 0));
    CHECK(at.running.divergence());
    CHECK_FALSE(at.started.divergence());
    at.accept();
    at.apply(at.log.state_hash(2, 16, 0));
    CHECK_FALSE(at.started.divergence());
    at.apply(at.log.batch(1, 3, {{"c"}, {"d"}, {"e"}}));
    at.apply(at.log.state_hash(2, 20, 0));
    CHECK(at.started.divergence());
}

TEST_CASE("acceptance: a replica that yields still hears of its refused output") {
    AcceptedScene at;
    at.apply(at.log.batch(1, 1, {{"reply much-too-long"}}));
    at.apply(at.log.refused(2, 1, 1, RefusalReason::kTooLong));
    at.accept();
    CHECK(at.first.heard.back().ends_with("(refused 1)"));
    CHECK(at.started.states().state_hash() == at.running.states().state_hash());
}

TEST_CASE("acceptance: a replica does not become live with one that the log has lost") {
    AcceptedScene at;
    at.host.on_live();
    REQUIRE(at.started.error());
    CHECK(at.started.error()->reason == EndReason::kMustRestart);
}

}  // namespace fulmar::sequencer::test
