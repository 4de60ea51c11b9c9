// How a follower and its leader find the part of their logs that is equal.
#include "alone.h"

namespace raft_tests {

using namespace fulmar;
using namespace fulmar::raft;
using namespace fulmar::raft::test;

TEST_CASE("raft node: a leader lacks the terms that a shorter log ends in, until it reads them") {
    LogFacts log = Alone::facts(members(1));
    log.terms = TermTable({5, 4'096});
    log.end = log.commit = 4'096;
    Instant now{1'000'000'000};
    Node node({.id = 0, .disk = disk_of(0)}, {.term = 5}, log, 1, now);
    Ready ready;
    for (int i = 0; i < 1'000 && node.role() != Role::kLeader; ++i) {
        now = now + milliseconds(1);
        node.tick(now);
        while (node.ready(ready)) {
            if (ready.state) {
                node.on_state_durable(ready.state->number);
            }
        }
    }
    REQUIRE(node.role() == Role::kLeader);
    const auto ask = [&](Term log_term) {
        node.step({.from = 1,
                      .to = 0,
                      .disk = disk_of(1),
                      .term = node.term(),
                      .after = {},
                      .body = MatchRequest{.question = 1, .log_term = log_term}},
            now);
        REQUIRE(node.ready(ready));
        return std::get<MatchReply>(of<MatchReply>(ready)[0].body);
    };
    (void)node.ready(ready);
    CHECK(ask(0).log_term == 5);
    CHECK_FALSE(node.lacks_terms());  // a log without a term has nothing in common with any
    CHECK(ask(3).log_term == 5);
    CHECK(node.lacks_terms());
    node.on_older_terms(0, {{2, 0}, {3, 640}, {5, 960}});
    CHECK_FALSE(node.lacks_terms());
    const MatchReply reply = ask(3);
    CHECK(reply.log_term == 3);
    CHECK(reply.end == 960);
}

/// A leader that has started from a snapshot knows its terms from there on, and its files hold more. They may
/// be all that is left: a snapshot is not taken from everybody.
TEST_CASE("raft node: a log that ends in the term of its leader's snapshot goes on where it ends") {
    LogFacts log = Alone::facts(members(3));
    log.terms.add({3, 0});
    log.end = 960;
    const Instant now{1'000'000'000};
    Node node({.id = 0, .disk = disk_of(0)}, {.term = 3}, log, 1, now);
    const auto hear = [&](auto body) {
        node.step({.from = 1, .to = 0, .disk = disk_of(1), .term = 4, .after = {}, .body = body}, now);
    };
    hear(Heartbeat{.log_end = 2'000, .commit = 1'024, .round = 1});
    Ready ready;
    REQUIRE(node.ready(ready));
    const auto asked = std::get<MatchRequest>(of<MatchRequest>(ready)[0].body);
    hear(MatchReply{.question = asked.question, .log_term = 3, .end = 1'500, .begin = 1'024});
    REQUIRE(node.ready(ready));
    REQUIRE(ready.order);
    CHECK(ready.order->kind == Order::Kind::kFollow);
    CHECK(ready.order->position == 960);
}

TEST_CASE("raft node: a follower that restarts keeps what its leader has sent and not yet recorded") {
    LogFacts log = Alone::facts(members(3));
    log.terms.add({1, 0});
    log.terms.add({2, 64});
    log.end = 256;
    Alone at(State{.term = 2}, log);
    at.hear(1, 2, Heartbeat{.round = 1});
    MatchReply reply{.question = std::get<MatchRequest>(of<MatchRequest>(at.ready()).at(0).body).question};
    SUBCASE("the leader has recorded a part of its term") {
        reply.log_term = 2;
        reply.end = 128;
    }
    SUBCASE("the leader has recorded nothing of its term") {
        reply.log_term = 1;
        reply.end = 64;
    }
    at.hear(1, 2, reply);
    const Order order = at.ready().order.value();
    CHECK(order.kind == Order::Kind::kFollow);
    CHECK(order.position == 256);
}

}  // namespace raft_tests
