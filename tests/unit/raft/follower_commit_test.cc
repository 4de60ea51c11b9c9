// When a follower commits by itself, and what its leader owes for that.
#include <algorithm>

#include "alone.h"

namespace raft_tests {

using namespace fulmar;
using namespace fulmar::raft;
using namespace fulmar::raft::test;

namespace {

/// Member 0 follows member 1 in term 1, and holds that term's first event, which is committed.
struct Following : Alone {
    explicit Following(
        const Membership& first, Durability durability = Durability::kQuorum, bool is_stored = true)
        : Alone(first, durability) {
        hear(1, 1, Heartbeat{.log_end = 64, .round = 1});
        const Ready asked = ready();
        if (is_stored) {
            keep(asked);
        }
        hear(1, 1,
            MatchReply{.question = std::get<MatchRequest>(of<MatchRequest>(asked).at(0).body).question});
        REQUIRE(ready().order);
    }
    /// Returns the commit position with this much of the log, and this word of the leader.
    std::int64_t commit_with(std::int64_t end, std::int64_t durable, std::int64_t pledged) {
        append(end, durable, node.log_end() == 0 ? std::vector<TermEntry>{{1, 0}} : std::vector<TermEntry>{});
        hear(1, 1, Heartbeat{.log_end = 4096, .commit = 64, .round = 1, .pledged = pledged});
        return node.settle_commit();
    }
};

/// Member 0 leads, has committed its first event, and has been allowed to pledge.
struct Pledging : Alone {
    explicit Pledging(Durability durability, const Membership& first = members(3))
        : Alone(first, durability) {
        node.allow_follower_commit();
        lead();
        pass(milliseconds(20));
        CHECK(last_pledged() == 0);  // Nothing of its term is committed yet.
        hear(1, 1, Ack{.position = 64});
        hear(2, 1, Ack{.position = 64});
    }
    /// Returns -1 if no heartbeat is due.
    std::int64_t last_pledged() {
        const std::vector<Message> heartbeats = of<Heartbeat>(ready());
        return heartbeats.empty() ? -1 : std::get<Heartbeat>(heartbeats.back().body).pledged;
    }
};

}  // namespace

TEST_CASE("raft node: a follower commits what both it and its leader hold") {
    Following durable(members(3));
    CHECK(durable.commit_with(512, 256, 0) == 64);
    CHECK(durable.commit_with(512, 256, 128) == 128);
    (void)durable.ready();
    CHECK(durable.commit_with(512, 256, 1024) == 256);
    CHECK(of<Ack>(durable.ready()).empty());
    CHECK(Following(members(3), Durability::kMemory).commit_with(512, 0, kAllSent) == 512);
}

TEST_CASE("raft node: a follower waits for a notice unless it and its leader are a settled quorum") {
    Membership first = members(3);
    Durability durability = Durability::kQuorum;
    bool is_stored = true;
    SUBCASE("every voter is needed") {
        durability = Durability::kAll;
    }
    SUBCASE("four voters") {
        first = members(4);
    }
    SUBCASE("two voters") {
        first = members(2);
    }
    SUBCASE("a disk is not named") {
        first.members[2].disk = {};
    }
    SUBCASE("it is a learner") {
        first = members(4);
        first.members[0].is_voter = false;
    }
    SUBCASE("its leader is no voter") {
        first = members(4);
        first.members[1].is_voter = false;
    }
    SUBCASE("it has another disk") {
        first.members[0].disk = disk_of(9);
    }
    SUBCASE("its leader has another disk") {
        first.members[1].disk = disk_of(9);
    }
    SUBCASE("its term is not stored") {
        is_stored = false;
    }
    CHECK(Following(first, durability, is_stored).commit_with(512, 512, 512) == 64);
}

TEST_CASE(
    "raft node: a follower commits nothing by itself before its leader's first event, or beside a change") {
    Following at(members(3));
    at.append(32, 32);
    at.hear(1, 1, Heartbeat{.log_end = 4096, .round = 1, .pledged = 4096});
    CHECK(at.node.settle_commit() == 0);

    Membership next = members(4);
    next.members[3].is_voter = false;
    const std::vector<TermEntry> terms{{1, 32}};
    const std::vector<MembershipEntry> changes{{256, next}};
    at.node.on_log({512, 512, terms, changes});
    CHECK(at.node.settle_commit() == 0);
    at.hear(1, 1, Heartbeat{.log_end = 4096, .commit = 256, .round = 1, .pledged = 4096});
    CHECK(at.node.settle_commit() == 512);
}

TEST_CASE("raft node: a leader pledges only when it is allowed to, and never where all are needed") {
    Alone old;
    old.lead();
    old.hear(1, 1, Ack{.position = 64});
    CHECK(std::get<Heartbeat>(of<Heartbeat>(old.ready()).at(0).body).pledged == 0);
    CHECK(Pledging(Durability::kAll).last_pledged() == 0);
}

TEST_CASE("raft node: a leader that pledges tells of its syncs instead of its commits") {
    Pledging at(Durability::kQuorum);
    CHECK(at.last_pledged() == 64);
    at.append(256, 64);
    CHECK(at.last_pledged() == -1);
    at.append(256, 128);
    CHECK(at.last_pledged() == 128);
    at.hear(1, 1, Ack{.position = 256});
    CHECK(at.last_pledged() == -1);
    CHECK(at.node.commit() == 128);
    at.hear(2, 1, Ack{.position = 256});  // The followers are ahead of its disk.
    CHECK(at.last_pledged() == 128);
    CHECK_FALSE(at.node.owes_tail());
}

TEST_CASE("raft node: a leader in memory sends no notices, unless a learner needs them") {
    Membership first = members(3);
    std::int64_t wanted = -1;
    SUBCASE("three voters") {}
    SUBCASE("and a learner") {
        first.members.push_back({3, disk_of(3), false});
        wanted = kAllSent;
    }
    Pledging at(Durability::kMemory, first);
    CHECK(at.last_pledged() == kAllSent);
    at.append(256, 64);
    at.hear(1, 1, Ack{.position = 256});
    CHECK(at.last_pledged() == wanted);
    CHECK(at.node.commit() == 256);
}

TEST_CASE("raft node: a learner that lags gets few heartbeats, until it has caught up") {
    Membership first = members(3);
    first.members.push_back({3, disk_of(3), false});
    Pledging at(Durability::kQuorum, first);
    const auto heartbeats_for_500_commits = [&at](bool keeps_up) {
        std::ptrdiff_t count = 0;
        for (int i = 0; i < 500; ++i) {
            const std::int64_t end = at.node.log_end() + 64;
            at.append(end, end);
            at.hear(1, 1, Ack{.position = end});
            at.hear(3, 1, Ack{.position = keeps_up ? end : 64});
            at.pass(milliseconds(1));
            count += std::ranges::count(of<Heartbeat>(at.ready()), 3, &Message::to);
        }
        return count;
    };
    (void)heartbeats_for_500_commits(false);
    CHECK(heartbeats_for_500_commits(false) == 20);
    CHECK(heartbeats_for_500_commits(true) >= 500);
}

TEST_CASE("raft node: a read waits for what a follower may have committed") {
    Pledging at(Durability::kMemory);
    (void)at.ready();
    at.node.read(7, 256);
    const std::uint64_t round = std::get<Heartbeat>(of<Heartbeat>(at.ready()).at(0).body).round;
    at.hear(2, 1, Ack{.position = 64, .round = round});
    CHECK(at.ready().reads.empty());
    at.append(256, 64);
    at.hear(1, 1, Ack{.position = 256});
    CHECK(at.ready().reads.at(0).position == 256);
}

TEST_CASE("raft node: a leader in memory judges a candidate only when it has recorded all that it sent") {
    for (const std::int64_t candidates_end : {64, 256}) {
        Pledging at(Durability::kMemory);
        (void)at.ready();
        at.hear(2, 2, VoteRequest{.is_transfer = true, .log_term = 1, .log_end = candidates_end});
        CHECK(of<VoteReply>(at.ready()).empty());
        CHECK(at.node.owes_tail());
        at.append(256, 64);
        at.node.on_stopped(256);
        CHECK(
            std::get<VoteReply>(of<VoteReply>(at.ready()).at(0).body).is_granted == (candidates_end == 256));
        CHECK_FALSE(at.node.owes_tail());
    }
}

}  // namespace raft_tests
