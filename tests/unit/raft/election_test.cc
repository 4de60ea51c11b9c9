// When a node campaigns, whom it votes for, and when it withdraws.
#include "alone.h"

namespace raft_tests {

using namespace fulmar;
using namespace fulmar::raft;
using namespace fulmar::raft::test;

TEST_CASE("raft node: a member that campaigns last asks after any other would, but it asks") {
    Alone at;
    at.node.campaign_last(true);
    at.hear(1, 1, Heartbeat{.round = 1});
    at.pass(milliseconds(149));
    CHECK(at.node.role() == Role::kFollower);
    at.pass(milliseconds(51));
    CHECK(at.node.role() == Role::kPreCandidate);
}

TEST_CASE("raft node: a member that stands aside votes, but campaigns only afterwards") {
    Alone at;
    at.node.stand_aside(true);
    at.hear(1, 1, Heartbeat{.round = 1});
    at.hear(1, 1, TimeoutNow{});
    at.keep(at.ready());
    at.pass(milliseconds(500));
    CHECK(at.node.role() == Role::kFollower);
    at.hear(2, 2, VoteRequest{.is_pre = true});
    CHECK(std::get<VoteReply>(of<VoteReply>(at.ready()).at(0).body).is_granted);
    at.node.stand_aside(false);
    at.pass(milliseconds(200));
    CHECK(at.node.role() == Role::kPreCandidate);
}

TEST_CASE("raft node: a leader that is late and unreachable is replaced before the election timeout") {
    Alone at;
    at.hear(1, 1, Heartbeat{.round = 1});
    at.keep(at.ready());
    const auto grants = [&at] {
        at.hear(2, 2, VoteRequest{.is_pre = true});
        return std::get<VoteReply>(of<VoteReply>(at.ready()).at(0).body).is_granted;
    };
    SUBCASE("a report about a punctual leader changes nothing") {
        at.pass(milliseconds(20));
        at.node.on_leader_unreachable();
        at.pass(milliseconds(70));
        CHECK(at.node.role() == Role::kFollower);
        CHECK_FALSE(grants());
    }
    SUBCASE("the member campaigns and votes at once") {
        at.pass(milliseconds(25));
        at.node.on_leader_unreachable();
        at.pass(milliseconds(3));
        CHECK(at.node.role() == Role::kPreCandidate);
        CHECK(grants());
    }
    SUBCASE("a heartbeat takes the report back") {
        at.pass(milliseconds(25));
        at.node.on_leader_unreachable();
        at.hear(1, 1, Heartbeat{.round = 2});
        at.pass(milliseconds(70));
        CHECK(at.node.role() == Role::kFollower);
        CHECK_FALSE(grants());
    }
}

TEST_CASE("raft node: a candidate waits for its own disk, and as long again for the others'") {
    Alone at;
    at.pass(milliseconds(200));
    at.hear(1, 1, VoteReply{.is_pre = true, .is_granted = true});
    const Ready vote = at.ready();
    at.pass(seconds(1));
    at.keep(vote);
    at.pass(seconds(2));
    at.hear(1, 1, VoteReply{.is_granted = true});
    CHECK(at.node.role() == Role::kLeader);
    CHECK(at.node.store_time() == seconds(1));
}

TEST_CASE("raft node: elections take longer from the third failure on, until a leader has lasted") {
    Alone at;
    const auto lose_election = [&at] {
        while (at.node.role() != Role::kPreCandidate) {
            at.pass(milliseconds(1));
        }
        at.hear(1, at.node.term() + 1, VoteReply{.is_pre = true, .is_granted = true});
        at.keep(at.ready());
        const Instant began = at.now;
        while (at.node.role() == Role::kCandidate) {
            at.pass(milliseconds(1));
        }
        return at.now - began;
    };
    for (const std::int64_t timeouts : {1, 1, 2, 4, 8}) {
        const Duration took = lose_election();
        CHECK((took >= milliseconds(100) * timeouts && took <= milliseconds(150) * timeouts));
    }
    for (int beat = 0; beat < 50; ++beat) {
        at.hear(1, at.node.term(), Heartbeat{.round = 1});
        at.pass(milliseconds(20));
    }
    CHECK(lose_election() <= milliseconds(150));
}

TEST_CASE("raft node: a leader that hears no quorum asks its furthest follower to campaign") {
    Alone at;
    at.lead();
    at.hear(1, 1, Ack{.position = 0, .round = 1});
    at.hear(2, 1, Ack{.position = 64, .round = 1});
    at.pass(milliseconds(110));
    CHECK(at.node.role() == Role::kFollower);
    const auto asked = of<TimeoutNow>(at.ready());
    REQUIRE(asked.size() == 1);
    CHECK(asked[0].to == 2);
}

TEST_CASE("raft node: followers campaign in a fixed order, which begins with the leader's successor") {
    const auto patience = [](MemberId from, Term term, MemberId successor) {
        Alone at(5);
        at.hear(1, 1, Heartbeat{.round = 1});
        at.node.on_successor(from, term, successor);
        at.hear(1, 1, Heartbeat{.round = 2});
        const Instant heard = at.now;
        while (at.node.role() == Role::kFollower) {
            at.now = at.node.next_due();
            at.node.tick(at.now);
        }
        return (at.now - heard).ns / 1'000'000;
    };
    CHECK(patience(1, 1, 0) == 100);
    CHECK(patience(1, 1, 3) == 110);
    // Without a word of its own leader, the lowest id comes first.
    CHECK(patience(2, 1, 3) == 100);
    CHECK(patience(1, 2, 3) == 100);
}

TEST_CASE("raft node: the first in line expects to lead after two missed heartbeats, but not for ever") {
    Alone at;
    at.hear(1, 1, Heartbeat{.round = 1});
    at.pass(milliseconds(39));
    CHECK(at.node.term_in_sight() == 0);
    at.pass(milliseconds(1));
    CHECK(at.node.term_in_sight() == 2);
    SUBCASE("another is named") {
        at.node.on_successor(1, 1, 2);
    }
    SUBCASE("the leader is back") {
        at.hear(1, 1, Heartbeat{.round = 2});
    }
    SUBCASE("nobody answers") {
        at.pass(milliseconds(160));
    }
    CHECK(at.node.term_in_sight() == 0);
}

TEST_CASE("raft node: a first request that comes a moment too early for the others is repeated soon") {
    Alone at;
    at.hear(1, 1, Heartbeat{.round = 1});
    at.pass(milliseconds(100));
    int repeats = 0;
    for (int i = 0; i < 40; ++i) {
        if (!of<VoteRequest>(at.ready()).empty()) {
            ++repeats;
            at.hear(2, 1, VoteReply{.is_pre = true});
        }
        at.pass(milliseconds(2));
    }
    // The repeats end after one heartbeat's interval.
    CHECK(repeats == 11);
}

TEST_CASE("raft node: a candidate that returns on another disk gets no second vote in the same term") {
    Alone at;
    at.hear(1, 3, VoteRequest{.is_transfer = true});
    const Ready voted = at.ready();
    REQUIRE(std::get<VoteReply>(of<VoteReply>(voted).at(0).body).is_granted);
    at.keep(voted);

    // Member 1 may have led term 3 on its first disk, and would now write other bytes in that term.
    Alone restarted(3, Durability::kQuorum, at.node.state());
    for (Alone* voter : {&at, &restarted}) {
        const VoteRequest request{.is_transfer = true};
        voter->node.step(
            {.from = 1, .to = 0, .disk = disk_of(9), .term = 3, .after = {}, .body = request}, voter->now);
        CHECK_FALSE(std::get<VoteReply>(of<VoteReply>(voter->ready()).at(0).body).is_granted);
    }
}

TEST_CASE("raft node: of two members whose requests cross, the one with the shorter log withdraws") {
    for (const std::int64_t others_end : {0, 64}) {
        Alone at;
        at.pass(milliseconds(250));
        at.hear(2, 1, VoteRequest{.is_pre = true, .log_end = others_end});
        at.hear(2, 1, VoteReply{.is_pre = true, .is_granted = true});
        CHECK(at.node.role() == (others_end == 0 ? Role::kCandidate : Role::kFollower));
    }
}

TEST_CASE("raft node: a candidate withdraws when a cut takes back the membership that it counts by") {
    LogFacts log = Alone::facts(members(5));
    log.terms.add({1, 0});
    log.memberships.push_back({160, members(6)});
    log.end = 160;
    Alone at(State{.term = 1}, log);
    at.hear(1, 2, Heartbeat{.round = 1});
    const auto asked = std::get<MatchRequest>(of<MatchRequest>(at.ready()).at(0).body);
    at.hear(1, 2, MatchReply{.question = asked.question, .log_term = 1, .end = 64});
    REQUIRE(at.ready().order.value().kind == Order::Kind::kTruncate);

    at.hear(1, 2, TimeoutNow{});
    at.keep(at.ready());
    at.hear(5, 3, VoteReply{.is_granted = true});
    REQUIRE(at.node.votes().size() == 2);
    at.node.on_truncated();
    // Members 1, 2 and 3 may elect another leader of term 3.
    at.hear(4, 3, VoteReply{.is_granted = true});
    CHECK(at.node.role() == Role::kFollower);
}

TEST_CASE("raft node: a candidate withdraws when its stopping log brings another membership") {
    Alone at(4);
    at.hear(1, 1, Heartbeat{.round = 1});
    const auto asked = std::get<MatchRequest>(of<MatchRequest>(at.ready()).at(0).body);
    at.hear(1, 1, MatchReply{.question = asked.question});
    REQUIRE(at.ready().order.value().kind == Order::Kind::kFollow);
    at.append(64, 64, {{1, 0}});

    at.hear(1, 1, TimeoutNow{});
    at.keep(at.ready());
    REQUIRE(at.node.votes().size() == 1);
    MembershipEntry without_us{160, members(4)};
    without_us.membership.members.erase(without_us.membership.members.begin());
    at.node.on_log({.end = 160, .durable = 64, .memberships = {&without_us, 1}});
    // Members 1 and 3 may elect another leader of term 2.
    at.hear(2, 2, VoteReply{.is_granted = true});
    CHECK(at.node.role() == Role::kFollower);
}

}  // namespace raft_tests
