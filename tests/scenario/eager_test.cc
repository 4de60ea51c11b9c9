// Eager replicas on a sequencer whose syncs take 10 ms.
#include <algorithm>

#include "sequencer/leader/eager_replicas.h"
#include "tests/scenario/eager_scene.h"

namespace fulmar::scenario {
namespace {

TEST_CASE_FIXTURE(EagerScene, "eager: a request and its answer share one sync") {
    SUBCASE("beside the leader") {
        (void)add_replica(leader(), true);
        const Duration median = median_round_trip();
        MESSAGE("the median round trip is ", median.ns / 1000, " us");
        CHECK(median.ns > kSync.ns);
        CHECK(median.ns < milliseconds(12).ns);
    }
    SUBCASE("but not without the option") {
        (void)add_replica(leader(), false);
        CHECK(median_round_trip().ns > 2 * kSync.ns);
    }
    SUBCASE("and not beside a follower") {
        (void)add_replica(follower(), true);
        CHECK(median_round_trip().ns > 2 * kSync.ns);
        CHECK(!warns());
    }
}

TEST_CASE_FIXTURE(EagerScene, "eager: a replica that stands still costs one request the leader's timeout") {
    const Started eager = add_replica(leader(), true);
    (void)add_replica(follower(), true);
    (void)time_until(&Asker::answered);
    pause(eager, milliseconds(100));
    const Duration first = time_until(&Asker::sequenced);
    REQUIRE(run_until([this] { return asker().answered == asker().sent; }, kSync * 2));
    const Duration second = time_until(&Asker::sequenced);
    CHECK(first.ns > (kSync + sequencer::EagerReplicas::kAnswerTimeout).ns);
    CHECK(first.ns < (kSync + sequencer::EagerReplicas::kAnswerTimeout * 2).ns);
    CHECK(second.ns < (kSync + sequencer::EagerReplicas::kAnswerTimeout).ns);

    run_for(milliseconds(300));
    CHECK(median_round_trip().ns < milliseconds(12).ns);
}

TEST_CASE_FIXTURE(EagerScene, "eager: messages of every length are answered") {
    const Started eager = add_replica(leader(), true);
    const std::size_t longest = replica(eager).core.max_length();
    for (const std::size_t length : {std::size_t{1'300}, std::size_t{1'400}, std::size_t{9'000}, longest}) {
        CHECK(time_until(&Asker::answered, length).ns < seconds(1).ns);
    }
    replica(eager).application.answers_longest = true;
    CHECK(time_until(&Asker::answered).ns < seconds(1).ns);
    CHECK(eager.process.take_end().empty());
}

TEST_CASE_FIXTURE(EagerScene, "eager: a replica that has diverged costs no request any time") {
    const Started eager = add_replica(leader(), true);
    (void)add_replica(follower(), false);
    (void)add_replica(kClients, false);
    (void)time_until(&Asker::answered);
    ++replica(eager).application.count;
    pause(eager, kSync * 4);
    (void)time_until(&Asker::answered);
    for (int request = 0; request < 3; ++request) {
        run_for(milliseconds(200));
        CHECK(time_until(&Asker::sequenced).ns < (kSync + sequencer::EagerReplicas::kAnswerTimeout).ns);
    }
    CHECK(replica(eager).core.services().host.replicas().front()->divergence().has_value());
}

TEST_CASE_FIXTURE(EagerScene, "eager: a replica that is always ahead still logs its hashes") {
    (void)add_replica(leader(), true);
    const Started other = add_replica(kClients, false, false);
    const auto compared = [&] {
        return replica(other).core.services().host.replicas().front()->agreement().equal_at();
    };
    const auto load = [&] {
        for (int i = 0; i < 4; ++i) {
            asker().send();
        }
        return compared() > 4 * 1024;
    };
    CHECK(run_until(load, milliseconds(500)));
}

TEST_CASE_FIXTURE(EagerScene, "eager: a replica restarts when its tail is cut, and the request counts once") {
    const Started eager = add_replica(leader(), true);
    CHECK(warns());
    (void)add_replica(follower(), true);
    CHECK(!warns());
    read_lost_request(eager);
    const CountingReplica& ended = replica(eager);
    CHECK(await_end(eager).find("a new leader has dropped the log after index") != std::string::npos);
    CHECK(ended.core.end_reason() == EndReason::kMustRestart);

    await_live(eager);
    (void)time_until(&Asker::answered);
    run_for(kSync * 2);
    CHECK(replica(eager).application.count == asker().sent);
}

TEST_CASE_FIXTURE(EagerScene, "eager: a throw is a witness only if its message is committed") {
    const Started eager = add_replica(leader(), true);
    (void)add_replica(follower(), false);
    (void)time_until(&Asker::answered);
    CountingReplica& faulty = replica(eager);
    faulty.application.throws = true;
    const bool is_committed = [this] {
        bool is = true;
        SUBCASE("committed") {}
        SUBCASE("cut") {
            silence(leader(), milliseconds(600));
            is = false;
        }
        return is;
    }();
    asker().send();
    (void)await_end(eager);
    CHECK(
        faulty.core.end_reason() == (is_committed ? EndReason::kApplicationFailed : EndReason::kMustRestart));
    CHECK(faulty.core.services().page->is_blank() == !is_committed);
}

TEST_CASE_FIXTURE(EagerScene, "eager: a death in a message that is not committed is not counted") {
    for (const int machine : {leader(), follower()}) {
        CountingReplica& dying = replica(add_replica(machine, true));
        std::optional<sequencer::EventPage> left;
        dying.application.on_call = [&] { left = *dying.core.services().page; };
        (void)time_until(&Asker::answered);
        REQUIRE(
            run_until([&] { return left.has_value(); }, seconds(1)));  // Another replica may answer first.
        dying.application.on_call = {};
        left.value().recover();
        CHECK(left->is_blank() == (machine == leader()));
    }
}

TEST_CASE_FIXTURE(EagerScene, "eager: orderly transfers under load cut nothing") {
    std::vector<Started> replicas;
    replicas.reserve(kMembers);
    for (int machine = 0; machine < kMembers; ++machine) {
        replicas.push_back(add_replica(machine, true));
    }
    const auto load_until = [this](const std::function<bool()>& is_done) {
        return run_until([&] { return asker().send(), is_done(); }, seconds(1));
    };
    for (int round = 0; round < 6; ++round) {
        const Started& eager = replicas[static_cast<std::size_t>(leader())];
        const Instant from = now() + milliseconds(20) + microseconds(50 * round);
        REQUIRE(load_until([&] { return now() > from && replica(eager).core.services().ahead_of; }));
        const int next = follower();
        REQUIRE(member(leader()).operators().on_verb(cluster::OperatorVerb::kTransfer, next));
        REQUIRE(load_until([&] { return leader() == next; }));
        run_for(milliseconds(300));
    }
    CHECK(asker().answered == asker().sent);
    for (const Started& each : replicas) {
        CHECK(each.process.take_end() == "");
    }
}

}  // namespace
}  // namespace fulmar::scenario
