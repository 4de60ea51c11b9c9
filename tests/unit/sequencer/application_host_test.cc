#include "sequencer/application/application_host.h"

#include <algorithm>

#include "base/prng.h"
#include "scripted_application.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

constexpr SourceId kGate = 1;
constexpr SourceId kEngine = 2;

/// A gateway, and one replica of `engine`.
struct HostScene {
    HostScene() {
        apply(log.open("gate"));
        apply(log.open("engine", SourceKind::kGroup, 2, "a"));
        engine.heard.clear();
    }
    void apply(const Bytes& event) {
        position += 64;
        const Status applied = host.apply(event, position);
        CHECK_MESSAGE(applied, applied.error().message);
    }
    /// A message of the gateway.
    void say(std::string_view text, SourceId to = kEverybody) {
        apply(log.batch(kGate, host.order().find(kGate)->sequence + 1, {{text, to}}));
    }
    [[nodiscard]] std::string last() const { return engine.heard.empty() ? "" : engine.heard.back(); }

    OrderLog log;
    Scripted engine;
    ApplicationHost host;
    Replica& replica = host.add("engine", 1, engine);
    std::int64_t position = 0;
};

}  // namespace

TEST_CASE("application host: a replica does not become live with a skip that the log has lost") {
    HostScene at;
    const RuleChange skip{.kind = ChangeKind::kSkipped, .index = 3, .logged_at = at.position + 64};
    Rules rules;
    rules.apply(skip);
    at.replica.rules().set_application(1);
    at.replica.rules().begin_under(rules, 1, at.position);
    at.say("poison");
    SUBCASE("the log has it") {
        at.replica.on_change(1, skip, 3);
        at.host.on_live();
        CHECK_FALSE(at.replica.error());
    }
    SUBCASE("a restore has cut it off") {
        at.host.on_live();
        REQUIRE(at.replica.error());
        CHECK(at.replica.error()->reason == EndReason::kMustRestart);
    }
}

TEST_CASE("application host: an application is told what is for it or for everybody") {
    HostScene at;
    at.apply(at.log.batch(kGate, 1, {{"a"}, {"b", kEngine}, {"c", 7}, {"d"}}));
    CHECK(at.engine.heard == std::vector<std::string>{"3 from 1: a", "4 from 1: b", "6 from 1: d"});
    CHECK(at.host.index() == 6);
    CHECK(at.host.position() == at.position);
    CHECK(at.replica.source() == kEngine);
    // A cluster's own message has no index.
    at.apply(Bytes(40));
    CHECK(at.host.index() == 6);
}

TEST_CASE("application host: what it writes is kept until the log has the same") {
    HostScene at;
    at.say("reply yes;send 7 no;publish all");
    REQUIRE(at.replica.outbox().size() == 3);
    CHECK(at.replica.outbox().at(1).to == kGate);
    CHECK(at.replica.outbox().at(2).to == 7);
    CHECK(at.replica.outbox().at(3).to == kEverybody);
    CHECK(at.replica.outbox().at(3).cause == 3);
    at.apply(at.log.batch(kEngine, 1, {{"yes", kGate, 3}, {"no", 7, 3}}));
    CHECK(at.replica.outbox().first() == 3);
    CHECK(at.last() == "3 from 1: reply yes;send 7 no;publish all");
    // It hears what its own message led to, by its own number.
    at.apply(at.log.batch(kGate, 2, {{"thanks", kEngine, 4}, {"what", kEngine, 5}, {"you", kEngine, 6}}));
    CHECK(at.engine.heard[1] == "6 from 1: thanks (answers 1)");
    CHECK(at.engine.heard[2] == "7 from 1: what (answers 2)");
    CHECK(at.engine.heard[3] == "8 from 1: you");
}

TEST_CASE("application host: a replica that computes something else writes no more, and says what differs") {
    SUBCASE("bytes") {
        HostScene at;
        at.say("reply yes");
        at.apply(at.log.batch(kEngine, 1, {{"yet", kGate, 3}}));
        REQUIRE(at.replica.divergence());
        CHECK(
            at.replica.divergence()->summary() ==
            "this replica has computed another message 1 of 'engine' at index 4: they have 3 and 3 bytes, and "
            "differ from byte 2 on");
        const std::string text = at.replica.divergence()->text();
        CHECK(text.find("79 65 73") != std::string::npos);
        CHECK(text.find("79 65 74") != std::string::npos);
        CHECK(at.replica.divergence()->own_digest != at.replica.divergence()->logged_digest);
        CHECK_FALSE(at.replica.may_write());
        // It is still told everything.
        at.say("reply more");
        CHECK(at.last() == "5 from 1: reply more");
        CHECK(at.replica.outbox().size() == 0);
    }
    SUBCASE("receiver") {
        HostScene at;
        at.say("reply yes");
        at.apply(at.log.batch(kEngine, 1, {{"yes", 7, 3}}));
        REQUIRE(at.replica.divergence());
        CHECK(at.replica.divergence()->summary().find("source 7") != std::string::npos);
    }
    SUBCASE("cause") {
        HostScene at;
        at.say("nothing");
        at.say("reply yes");
        at.apply(at.log.batch(kEngine, 1, {{"yes", kGate, 3}}));
        REQUIRE(at.replica.divergence());
        CHECK(at.replica.divergence()->summary().find("answers index 4") != std::string::npos);
    }
    SUBCASE("a message that it did not compute") {
        HostScene at;
        at.apply(at.log.batch(kEngine, 1, {{"yes", kGate, 1}}));
        REQUIRE(at.replica.divergence());
        CHECK(at.replica.divergence()->summary() ==
              "this replica has not computed message 1 of 'engine' at index 3");
    }
}

TEST_CASE("application host: refused messages use up their numbers, and the application is told") {
    HostScene at;
    at.say("reply a;reply b;reply c");
    at.apply(at.log.refused(kEngine, 1, 2));
    CHECK(at.replica.outbox().first() == 3);
    CHECK(at.engine.heard[1] == "4 from 2: its batch is malformed (refused 1)");
    CHECK(at.engine.heard[2] == "4 from 2: its batch is malformed (refused 2)");
    at.apply(at.log.refused(kGate, 2));
    CHECK(at.engine.heard.size() == 3);
    at.apply(at.log.batch(kEngine, 3, {{"c", kGate, 3}}));
    CHECK(at.replica.may_write());
}

TEST_CASE("application host: a malformed batch uses up its indexes and stops nobody") {
    HostScene at;
    Bytes batch = at.log.batch(kGate, 1, {{"a"}, {"b"}});
    batch[kBatchHeader] = std::byte{200};
    at.apply(batch);
    CHECK(at.engine.heard.empty());
    at.say("c");
    CHECK(at.last() == "5 from 1: c");
}

TEST_CASE("application host: timers fire before the message that passes them") {
    HostScene at;
    at.log.time_ns = 2'000;
    at.say("timer 9 5000;timer 8 5000;timer 7 4000;timer 6 9000;timer 5 5000;cancel 5");
    CHECK(at.replica.deadline() == 4'000);
    at.engine.scripts = {
        {7, "timer 1 4000;timer 2 4500;reply x;publish p"}, {8, "timer 3 5000;timer 10 5001"}};
    at.engine.heard.clear();
    at.log.time_ns = 6'000;
    at.say("now", 7);  // for another: time passes all the same
    // 1 and 3 are not later than the deadline that was being handled.
    CHECK(at.engine.heard == std::vector<std::string>{"timer 7 at 4000", "timer 2 at 4500", "timer 8 at 5000",
                                 "timer 9 at 5000", "timer 10 at 5001"});
    REQUIRE(at.replica.outbox().size() == 1);  // there is nobody to reply to
    CHECK(at.replica.outbox().at(1).cause == 4);
    at.engine.heard.clear();
    at.engine.scripts.clear();
    at.apply(at.log.tick());
    // Their deadlines are before the last message.
    CHECK(at.engine.heard == std::vector<std::string>{"timer 1 at 6000", "timer 3 at 6000"});
    CHECK(at.replica.deadline() == 9'000);
    at.log.time_ns = 9'000;
    at.apply(at.log.tick());
    CHECK(at.last() == "timer 6 at 9000");
    CHECK(at.replica.deadline() == 0);
}

TEST_CASE("application host: each index brings its time once, whatever it says") {
    for (const int kind : {0, 1, 2, 3}) {
        HostScene at;
        at.say("reply a;timer 7 5000");
        at.engine.scripts = {{7, "timer 7 5000"}};
        at.engine.heard.clear();
        at.log.time_ns = 6'000;
        switch (kind) {
            case 0: at.apply(at.log.refused(kEngine, 1)); break;
            case 1: at.apply(at.log.gone(kGate)); break;
            case 2: at.apply(at.log.open("gate", SourceKind::kGateway, 9)); break;
            default: at.apply(at.log.state_hash(kEngine, 1, 1)); break;
        }
        CHECK(std::ranges::count(at.engine.heard, "timer 7 at 5000") == 1);
        CHECK(std::ranges::count(at.engine.heard, "timer 7 at 6000") == 0);
        at.apply(at.log.tick());
        CHECK(at.last() == "timer 7 at 6000");
    }
}

TEST_CASE("application host: applications hear who comes and goes") {
    HostScene at;
    at.apply(at.log.open("gate", SourceKind::kGateway, 1));
    at.apply(at.log.open("engine", SourceKind::kGroup, 3, "b"));
    CHECK(at.engine.heard.empty());  // the same request again, and one more replica
    at.apply(at.log.open("gate", SourceKind::kGateway, 4));
    CHECK(at.last() == "gate is 1: again");
    at.apply(at.log.gone(kGate, 1));
    CHECK(at.last() == "gate is 1: again");  // that was the one before
    at.apply(at.log.gone(kGate, 2));
    CHECK(at.last() == "gate is 1: gone");
    const std::size_t told = at.engine.heard.size();
    at.apply(at.log.halted(kGate, 2));  // by an operator who frees its name
    CHECK(at.engine.heard.size() == told);
    at.host.on_live();
    at.host.on_live();
    CHECK(at.engine.live == at.host.index());
}

TEST_CASE("application host: an application that throws is not called again, and others go on") {
    OrderLog log;
    Scripted first;
    Scripted second;
    ApplicationHost host;
    Replica& replica = host.add("first", 1, first);
    host.add("second", 1, second);
    REQUIRE(host.apply(log.open("gate"), 64));
    REQUIRE(host.apply(log.batch(1, 1, {{"send 1 ok;throw oops"}}), 128));
    REQUIRE(replica.error());
    CHECK(replica.error()->message == "the application 'first' ended at index 2: it threw: oops");
    CHECK_FALSE(replica.may_write());
    CHECK(host.replicas()[1]->error());
    CHECK(host.apply(log.batch(1, 2, {{"more"}}), 192));
    CHECK(first.heard.size() == 1);
}

TEST_CASE("application host: replicas compare their states") {
    OrderLog log;
    Scripted engine;
    ApplicationHost host({.compare_interval = 4});
    const Replica& replica = host.add("engine", 1, engine);
    REQUIRE(host.apply(log.open("engine", SourceKind::kGroup), 64));
    REQUIRE(host.apply(log.open("gate"), 128));
    REQUIRE(host.apply(log.batch(2, 1, {{"a"}, {"b"}, {"c"}}), 192));
    const StateAt state = replica.states().compared_state();
    CHECK(state.index == 4);
    REQUIRE(host.apply(log.state_hash(1, 4, state.hash), 256));
    // The first hash of an index is the group's: who differs from it stops, and not who said it.
    REQUIRE(host.apply(log.state_hash(1, 4, state.hash + 1), 320));
    CHECK(replica.may_write());
    REQUIRE(host.apply(log.batch(2, 4, {{"d"}}), 384));
    CHECK(replica.states().compared_state().index == 8);
    REQUIRE(host.apply(log.state_hash(1, 8, 5), 448));
    CHECK_FALSE(replica.may_write());
    CHECK(replica.divergence()->summary().find("a different state from its group after index 8") !=
          std::string::npos);
}

TEST_CASE("application host: a log that cannot be ends it") {
    HostScene at;
    ++at.log.index;
    CHECK_FALSE(at.host.apply(at.log.tick(), 1'000));
    HostScene other;
    CHECK_FALSE(other.host.apply(other.log.batch(kGate, 2, {{"ahead"}}), 1'000));
    HostScene third;
    Bytes newer = third.log.tick();
    newer[2] = std::byte{99};  // a template id of a later version
    const Status applied = third.host.apply(newer, 1'000);
    REQUIRE_FALSE(applied);
    CHECK(applied.error().message.find("update it") != std::string::npos);
}

TEST_CASE("application host: a gateway and a group cannot have one name") {
    HostScene at;
    Scripted application;
    ApplicationHost host;
    const Replica& replica = host.add("gate", 1, application);
    OrderLog log;
    REQUIRE(host.apply(log.open("gate"), 64));
    REQUIRE(replica.error());
    CHECK(replica.error()->message.find("rename one of them") != std::string::npos);
}

TEST_CASE("application host: a log that was changed on its way harms nobody else") {
    int refused = 0;
    for (std::uint64_t seed = 1; seed <= 3'000; ++seed) {
        base::Prng random(seed);
        HostScene at;
        std::vector<Bytes> events{at.log.batch(kGate, 1, {{"reply a;reply b;timer 3 5000"}, {"publish c"}}),
            at.log.batch(kEngine, 1, {{"a", kGate, 3}, {"b", kGate, 3}}), at.log.refused(kEngine, 3),
            at.log.open("gate", SourceKind::kGateway, 9), at.log.gone(kGate, 2), at.log.tick(),
            at.log.state_hash(kEngine, 4, 5)};
        std::int64_t position = 1 << 20;
        for (Bytes& event : events) {
            position += 64;
            for (std::uint64_t flips = random.below(3); flips > 0; --flips) {
                event[random.below(event.size())] ^= static_cast<std::byte>(1U << random.below(8));
            }
            event.resize(event.size() - (random.chance(0.05) ? random.below(event.size()) : 0));
            if (!at.host.apply(event, position)) {
                ++refused;
                break;
            }
        }
    }
    CHECK(refused > 1'000);
}
