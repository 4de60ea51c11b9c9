// Single nodes, step by step; what many of them do together is the simulator's.
#include "alone.h"

namespace raft_tests {

using namespace fulmar;
using namespace fulmar::raft;
using namespace fulmar::raft::test;

TEST_CASE("raft node: it asks before it raises its term") {
    Alone at;
    at.pass(milliseconds(250));
    const Ready asked = at.ready();
    CHECK(at.node.role() == Role::kPreCandidate);
    CHECK_FALSE(asked.state);
    REQUIRE(of<VoteRequest>(asked).size() >= 2);
    CHECK(std::get<VoteRequest>(of<VoteRequest>(asked)[0].body).is_pre);
    CHECK(of<VoteRequest>(asked)[0].term == 1);
    CHECK(at.node.term() == 0);

    at.hear(2, 1, VoteReply{.is_pre = true, .is_granted = true});
    const Ready candidate = at.ready();
    REQUIRE(candidate.state);
    CHECK(candidate.state->state == State{1, 0});
    REQUIRE(of<VoteRequest>(candidate).size() == 2);
    CHECK(of<VoteRequest>(candidate)[0].after.state == candidate.state->number);
}

TEST_CASE("raft node: everybody elects, and commits, until the log names the disks") {
    Membership unnamed = members(3);
    for (Member& member : unnamed.members) {
        member.disk = {};
    }
    Alone at(unnamed);
    at.pass(milliseconds(250));
    (void)at.ready();
    at.hear(1, 1, VoteReply{.is_pre = true, .is_granted = true});
    CHECK(at.node.role() == Role::kPreCandidate);
    at.hear(2, 1, VoteReply{.is_pre = true, .is_granted = true});
    at.keep(at.ready());
    at.hear(1, 1, VoteReply{.is_granted = true});
    CHECK(at.node.role() == Role::kCandidate);
    at.hear(2, 1, VoteReply{.is_granted = true});
    REQUIRE(at.node.role() == Role::kLeader);
    (void)at.ready();

    at.append(64, 64, {{1, 0}});
    at.hear(1, 1, Ack{.position = 64, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 0);
    at.hear(2, 1, Ack{.position = 64, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 64);

    REQUIRE(at.node.may_propose(members(3)));
    at.node.on_log({128, 128, {}, std::vector<MembershipEntry>{{128, members(3)}}});
    at.hear(1, 1, Ack{.position = 128, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 128);
}

TEST_CASE("raft node: a vote waits for its disk, is cast once, and not for a shorter log") {
    Alone at;
    at.hear(1, 3, VoteRequest{.is_transfer = false, .log_term = 0, .log_end = 0});
    const Ready voted = at.ready();
    REQUIRE(voted.state);
    CHECK(voted.state->state == State{3, 1});
    REQUIRE(of<VoteReply>(voted).size() == 1);
    CHECK(std::get<VoteReply>(of<VoteReply>(voted)[0].body).is_granted);
    CHECK(of<VoteReply>(voted)[0].after.state == voted.state->number);

    at.hear(2, 3, VoteRequest{});
    CHECK_FALSE(std::get<VoteReply>(of<VoteReply>(at.ready())[0].body).is_granted);
    at.hear(2, 2, VoteRequest{});
    const auto old = of<VoteReply>(at.ready());
    CHECK_FALSE(std::get<VoteReply>(old[0].body).is_granted);
    CHECK(old[0].term == 3);
}

TEST_CASE("raft node: who hears a leader elects no other, but for a transfer") {
    Alone at;
    at.hear(1, 2, Heartbeat{.log_end = 64, .commit = 0, .round = 1});
    (void)at.ready();
    at.hear(2, 3, VoteRequest{.log_term = 2, .log_end = 64});
    CHECK(of<VoteReply>(at.ready()).empty());
    CHECK(at.node.term() == 2);
    at.hear(2, 3, VoteRequest{.is_pre = true, .log_term = 2, .log_end = 64});
    CHECK_FALSE(std::get<VoteReply>(of<VoteReply>(at.ready())[0].body).is_granted);
    at.hear(2, 3, VoteRequest{.is_transfer = true, .log_term = 2, .log_end = 64});
    CHECK(std::get<VoteReply>(of<VoteReply>(at.ready())[0].body).is_granted);
}

TEST_CASE("raft node: commit is what a quorum has, and nothing before the term's own first message") {
    Alone at(5);
    at.pass(milliseconds(250));
    (void)at.ready();
    for (const MemberId id : {1, 2}) {
        at.hear(id, 1, VoteReply{.is_pre = true, .is_granted = true});
    }
    at.keep(at.ready());
    for (const MemberId id : {1, 2}) {
        at.hear(id, 1, VoteReply{.is_granted = true});
    }
    REQUIRE(at.ready().order->kind == Order::Kind::kLead);
    at.append(64, 0, {{1, 0}});
    at.append(640, 320);
    at.hear(1, 1, Ack{.position = 640, .round = 1});
    at.hear(2, 1, Ack{.position = 128, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 128);
    at.hear(3, 1, Ack{.position = 640, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 320);  // as far as it has it itself, durably
    at.hear(4, 1, Ack{.position = 10'000, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 320);  // nobody has more than was appended
    at.hear(2, 1, Ack{.position = 64, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 320);
}

TEST_CASE("raft node: another disk is nobody's vote and nobody's acknowledgement") {
    Alone at;
    at.lead();
    at.node.step({.from = 1, .to = 0, .disk = {9, 9}, .term = 1, .after = {}, .body = Ack{64, 1}}, at.now);
    (void)at.ready();
    CHECK(at.node.commit() == 0);
    at.hear(1, 1, Ack{64, 1});
    (void)at.ready();
    CHECK(at.node.commit() == 64);
}

TEST_CASE("raft node: with all, one that is missing holds commit up") {
    Alone at(3, Durability::kAll);
    at.lead();
    at.hear(1, 1, Ack{64, 1});
    (void)at.ready();
    CHECK(at.node.commit() == 0);
    at.hear(2, 1, Ack{64, 1});
    (void)at.ready();
    CHECK(at.node.commit() == 64);
}

TEST_CASE("raft node: a leader that hears of no quorum is none") {
    Alone at;
    at.lead();
    at.pass(milliseconds(60));
    at.hear(2, 1, Ack{64, 1});
    at.pass(milliseconds(60));
    CHECK(at.node.role() == Role::kLeader);
    at.pass(milliseconds(60));
    CHECK(at.node.role() != Role::kLeader);
    CHECK(at.ready().order->kind == Order::Kind::kStop);
}

TEST_CASE("raft node: a read waits for a round that began after it") {
    Alone at;
    at.lead();
    at.hear(1, 1, Ack{64, 1});
    (void)at.ready();
    at.node.read(5);
    const Ready asking = at.ready();
    CHECK(asking.reads.empty());
    REQUIRE(of<Heartbeat>(asking).size() >= 2);
    const std::uint64_t round = std::get<Heartbeat>(of<Heartbeat>(asking).back().body).round;
    at.hear(2, 1, Ack{64, round - 1});
    CHECK(at.ready().reads.empty());
    at.hear(2, 1, Ack{64, round});
    const Ready confirmed = at.ready();
    REQUIRE(confirmed.reads.size() == 1);
    CHECK(confirmed.reads[0].id == 5);
    CHECK(confirmed.reads[0].position == 64);

    at.node.read(6);
    (void)at.ready();
    at.hear(2, 2, Ack{});  // a later term is about
    const Ready refused = at.ready();
    REQUIRE(refused.reads.size() == 1);
    CHECK(refused.reads[0].position == -1);
}

TEST_CASE("raft node: a follower cuts what its leader does not have, then follows and acknowledges") {
    LogFacts log = Alone::facts(members(3));
    log.terms.add({1, 0});
    log.terms.add({2, 320});
    log.end = 960;
    Instant now{1'000'000'000};
    Node node({.id = 0, .disk = disk_of(0)}, {.term = 2}, log, 1, now);
    const auto hear = [&](auto body) {
        node.step({.from = 1, .to = 0, .disk = disk_of(1), .term = 4, .after = {}, .body = body}, now);
    };
    hear(Heartbeat{.log_end = 2'000, .commit = 640, .round = 9});
    Ready ready;
    REQUIRE(node.ready(ready));
    REQUIRE(of<MatchRequest>(ready).size() == 1);
    const auto asked = std::get<MatchRequest>(of<MatchRequest>(ready)[0].body);
    CHECK(asked.log_term == 2);
    CHECK(std::get<Ack>(of<Ack>(ready)[0].body).position == -1);
    CHECK(node.commit() == 0);

    // An answer to another question is none.
    hear(MatchReply{.question = asked.question + 1, .log_term = 1, .end = 64});
    CHECK_FALSE(node.ready(ready));
    // The leader's term 1 went on where ours ended.
    hear(MatchReply{.question = asked.question, .log_term = 1, .end = 640});
    REQUIRE(node.ready(ready));
    REQUIRE(ready.order);
    CHECK(ready.order->kind == Order::Kind::kTruncate);
    CHECK(ready.order->position == 320);
    node.on_truncated();
    REQUIRE(node.ready(ready));
    CHECK(ready.order->kind == Order::Kind::kFollow);
    CHECK(ready.order->position == 320);
    CHECK(node.terms().last_term() == 1);

    node.on_log({.end = 704, .durable = 512});
    REQUIRE(node.ready(ready));
    CHECK(std::get<Ack>(of<Ack>(ready)[0].body).position == 512);
    CHECK(node.commit() == 640);
}

TEST_CASE("raft node: a log that begins behind ours is asked for as a snapshot") {
    Alone at;
    at.hear(1, 4, Heartbeat{.log_end = 9'000, .commit = 9'000, .round = 1});
    const auto asked = std::get<MatchRequest>(of<MatchRequest>(at.ready())[0].body);
    at.hear(1, 4, MatchReply{.question = asked.question, .log_term = 3, .end = 9'000, .begin = 8'192});
    const Ready ready = at.ready();
    REQUIRE(ready.order);
    CHECK(ready.order->kind == Order::Kind::kInstall);
    CHECK(ready.order->position == 8'192);
    // It takes its time. Meanwhile the leader may learn more of its own log.
    at.hear(1, 4, Heartbeat{.log_end = 9'000, .commit = 9'000, .round = 2});
    const Ready then = at.ready();
    CHECK_FALSE(then.order);
    REQUIRE(of<MatchRequest>(then).size() == 1);
    const auto again = std::get<MatchRequest>(of<MatchRequest>(then)[0].body);
    at.hear(1, 4, MatchReply{.question = again.question, .log_term = 3, .end = 9'000, .begin = 8'192});
    CHECK_FALSE(at.ready().order);
    at.hear(1, 4, Heartbeat{.log_end = 9'000, .commit = 9'000, .round = 3});
    const auto last = std::get<MatchRequest>(of<MatchRequest>(at.ready())[0].body);
    at.hear(1, 4, MatchReply{.question = last.question, .log_term = 0, .end = 0, .begin = 0});
    const Ready found = at.ready();
    REQUIRE(found.order);
    CHECK(found.order->kind == Order::Kind::kFollow);
    CHECK(found.order->position == 0);
}

TEST_CASE("raft node: who asks what the logs have in common hears how much its disk has acknowledged") {
    Alone at;
    at.lead();
    at.hear(1, 1, Ack{.position = 64});
    at.append(128, 128);
    at.hear(2, 1, Ack{.position = 64});
    at.hear(1, 1, Ack{.position = 128});
    (void)at.ready();
    at.append(192, 128);
    at.hear(1, 1, Ack{.position = 192});  // not committed, and so not sure to be there
    (void)at.ready();
    REQUIRE(at.node.commit() == 128);

    at.hear(1, 1, MatchRequest{.question = 5, .log_term = 1});
    const Ready ready = at.ready();
    REQUIRE(of<MatchReply>(ready).size() == 1);
    CHECK(std::get<MatchReply>(of<MatchReply>(ready)[0].body).kept == 128);
    // What it acknowledged before does not count until it does so again.
    CHECK(at.node.acknowledged_by(1) == -1);
    at.hear(1, 1, MatchRequest{.question = 6, .log_term = 1});
    CHECK(std::get<MatchReply>(of<MatchReply>(at.ready())[0].body).kept == 128);
    // On another disk it has acknowledged nothing.
    at.hear(2, 1, MatchRequest{.question = 7, .log_term = 1});
    CHECK(std::get<MatchReply>(of<MatchReply>(at.ready())[0].body).kept == 64);
}

TEST_CASE("raft node: a disk that has lost what it acknowledged has no vote until it holds it again") {
    Alone at;
    at.hear(1, 4, Heartbeat{.log_end = 640, .commit = 640, .round = 1});
    const auto asked = std::get<MatchRequest>(of<MatchRequest>(at.ready())[0].body);
    at.hear(1, 4, MatchReply{.question = asked.question, .log_term = 0, .end = 0, .kept = 512});
    CHECK(at.node.missing_until() == 512);
    CHECK(at.node.role() == Role::kLearner);
    REQUIRE(at.ready().order->kind == Order::Kind::kFollow);

    const auto is_granted = [&at](Term term) {
        at.pass(milliseconds(300));
        (void)at.ready();
        at.hear(2, term, VoteRequest{.log_term = 4, .log_end = 640});
        const Ready ready = at.ready();
        REQUIRE(of<VoteReply>(ready).size() == 1);
        return std::get<VoteReply>(of<VoteReply>(ready)[0].body).is_granted;
    };
    at.append(480, 480, {{4, 0}});
    CHECK_FALSE(is_granted(5));
    CHECK(at.node.role() == Role::kLearner);  // it has not campaigned either

    at.node.on_stopped(480);
    at.hear(1, 6, Heartbeat{.log_end = 640, .commit = 640, .round = 1});
    const auto again = std::get<MatchRequest>(of<MatchRequest>(at.ready())[0].body);
    at.hear(1, 6, MatchReply{.question = again.question, .log_term = 4, .end = 640});
    (void)at.ready();
    at.append(512, 512);
    CHECK(at.node.missing_until() == 0);
    CHECK(at.node.role() == Role::kFollower);
    CHECK(is_granted(7));
}

TEST_CASE("raft node: a process that stood still gives its leader time") {
    Alone at;
    at.hear(1, 1, Heartbeat{.log_end = 0, .commit = 0, .round = 1});
    at.now = at.now + seconds(5);
    at.node.tick(at.now);
    CHECK(at.node.role() == Role::kFollower);
    at.pass(milliseconds(250));
    CHECK(at.node.role() == Role::kPreCandidate);
}

TEST_CASE("raft node: leadership goes over when the other has all") {
    Alone at;
    at.lead();
    CHECK_FALSE(at.node.transfer(0));
    CHECK_FALSE(at.node.transfer(7));
    at.hear(1, 1, Ack{0, 1});
    REQUIRE(at.node.transfer(1));
    CHECK(of<TimeoutNow>(at.ready()).empty());
    CHECK(at.node.transfer_target() == 1);
    at.hear(1, 1, Ack{64, 1});
    const auto sent = of<TimeoutNow>(at.ready());
    REQUIRE(sent.size() == 1);
    CHECK(sent[0].to == 1);
    // Told once; and nothing may be appended until it leads, or has not come to.
    at.hear(1, 1, Ack{64, 1});
    CHECK(of<TimeoutNow>(at.ready()).empty());
    CHECK(at.node.transfer_target() == 1);
    for (int i = 0; i < 10; ++i) {
        at.hear(1, 1, Ack{64, 1});
        at.pass(milliseconds(20));
        (void)at.ready();
    }
    CHECK(at.node.role() == Role::kLeader);
    CHECK(at.node.transfer_target() == kNobody);

    Alone other;
    other.hear(1, 1, Heartbeat{.log_end = 0, .commit = 0, .round = 1});
    other.hear(1, 1, TimeoutNow{});
    CHECK(other.node.role() == Role::kCandidate);
    CHECK(other.node.term() == 2);
}

TEST_CASE("raft node: what another disk had acknowledged does not count for a new one") {
    Alone at;
    at.lead();
    at.hear(1, 1, Ack{64, 1});
    (void)at.ready();
    CHECK(at.node.acknowledged_by(1) == 64);
    Membership next = members(3);
    next.members[1] = {1, disk_of(9), false};
    const std::vector<MembershipEntry> entry{{160, next}};
    at.node.on_log({160, 160, {}, entry});
    CHECK(at.node.acknowledged_by(1) == -1);
}

TEST_CASE("raft node: a leader that steps down waits for an election") {
    Alone at;
    at.lead();
    at.node.step_down();
    CHECK(at.node.role() == Role::kFollower);
    CHECK(at.node.leader() == kNobody);
    at.pass(milliseconds(250));
    CHECK(at.node.role() == Role::kPreCandidate);
}

TEST_CASE("raft node: one change of voters at a time, and none before the term's first commit") {
    Alone at;
    at.lead();
    Membership next = members(3);
    next.members.push_back({3, disk_of(3), false});
    CHECK_FALSE(at.node.may_propose(next));
    at.hear(1, 1, Ack{64, 1});
    (void)at.ready();
    REQUIRE(at.node.may_propose(next));
    const std::vector<MembershipEntry> entry{{160, next}};
    at.node.on_log({160, 160, {}, entry});
    CHECK(at.node.membership() == next);
    next.members.back().is_voter = true;
    CHECK_FALSE(at.node.may_propose(next));  // the one before is not committed
    at.hear(2, 1, Ack{160, 1});
    (void)at.ready();
    CHECK(at.node.may_propose(next));
}

TEST_CASE("raft node: a heartbeat that only moves the commit position is not answered") {
    Alone leader;
    leader.lead();
    leader.hear(1, 1, Ack{.position = 64, .round = 1});
    const auto told = of<Heartbeat>(leader.ready());
    REQUIRE(told.size() == 2);
    const auto notice = std::get<Heartbeat>(told[0].body);
    CHECK(notice.commit == 64);

    Alone follower;
    const auto answers = [&follower](const Heartbeat& heartbeat) {
        follower.hear(1, 1, heartbeat);
        return of<Ack>(follower.ready()).size();
    };
    CHECK(answers({.log_end = 0, .commit = 0, .round = 1}) == 1);
    CHECK(answers(notice) == 0);
    CHECK(answers({.log_end = 128, .commit = 128, .round = 2}) == 1);
}

TEST_CASE(
    "raft node: an acknowledgement that overtakes the leader's own log counts when that has caught up") {
    Alone at;
    at.lead();
    at.hear(1, 1, Ack{.position = 64, .round = 1});
    at.hear(1, 1, Ack{.position = 256, .round = 1});
    (void)at.ready();
    CHECK(at.node.commit() == 64);
    at.append(256, 256);
    (void)at.ready();
    CHECK(at.node.commit() == 256);
}

}  // namespace raft_tests
