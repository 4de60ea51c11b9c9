// Which members the cluster can count on, and how many more failures it bears.
#include "cluster_member/health/standings.h"

#include <doctest/doctest.h>

#include "cluster_member/health/time_histogram.h"

using namespace fulmar;
using namespace fulmar::cluster;

namespace {

raft::Membership three_named_voters() {
    return {{{0, {1, 1}, true}, {1, {2, 2}, true}, {2, {3, 3}, true}}};
}

MemberHealth counted(
    Standing one, Standing two, bool has_leader, raft::Durability durability = raft::Durability::kQuorum) {
    MemberHealth health{
        .standing = Standing::kVoter, .has_leader = has_leader, .peers = {{1, one}, {2, two}}};
    count_failures(health, 0, three_named_voters(), durability);
    return health;
}

}  // namespace

TEST_CASE("standing: a member with another disk is no voter, whatever it says of itself") {
    raft::Membership membership = three_named_voters();
    const raft::DiskId own{2, 2};
    CHECK(standing_of({1, true, own, Standing::kVoter}, membership) == Standing::kVoter);
    CHECK(standing_of({1, true, raft::DiskId{9, 9}, Standing::kVoter}, membership) == Standing::kOtherDisk);
    CHECK(standing_of({1, true, own, Standing::kCatchingUp}, membership) == Standing::kCatchingUp);
    CHECK(standing_of({1, false, own, Standing::kVoter}, membership) == Standing::kUnreachable);
    CHECK(standing_of({7, true, own, Standing::kVoter}, membership) == Standing::kRemoved);
    membership.members[1].is_voter = false;
    CHECK(standing_of({1, true, own, Standing::kVoter}, membership) == Standing::kLearner);
}

TEST_CASE("standing: failures are counted from the voters that are sound") {
    CHECK(counted(Standing::kVoter, Standing::kVoter, true).failures_bearable == 1);
    CHECK(counted(Standing::kVoter, Standing::kOtherDisk, true).failures_bearable == 0);
    CHECK(counted(Standing::kCatchingUp, Standing::kUnreachable, true).failures_bearable == 0);
    CHECK(counted(Standing::kUnreachable, Standing::kUnreachable, false).failures_bearable == -1);
    CHECK(counted(Standing::kVoter, Standing::kVoter, true, raft::Durability::kAll).failures_bearable == 0);
    CHECK(counted(Standing::kVoter, Standing::kUnreachable, true, raft::Durability::kAll).failures_bearable ==
          -1);
}

TEST_CASE("standing: recovery is needed only when a quorum of disks is lost") {
    CHECK_FALSE(counted(Standing::kOtherDisk, Standing::kUnreachable, false).needs_recovery);
    CHECK(counted(Standing::kOtherDisk, Standing::kOtherDisk, false).needs_recovery);
}

TEST_CASE("standing: a member has caught up when it has applied what its leader just committed") {
    CatchingUp member;
    Instant now{seconds(1).ns};
    member.look({}, now);
    member.look({.leader_commit = 1000, .commit = 1000, .applied = 10}, now);
    CHECK_FALSE(member.is_caught_up());

    // The leader has gone on meanwhile.
    now = now + seconds(5);
    member.look({.leader_commit = 5000, .commit = 5000, .applied = 1000}, now);
    CHECK_FALSE(member.is_caught_up());
    member.look({.leader_commit = 5000, .commit = 5000, .applied = 4000}, now);
    now = now + milliseconds(20);
    member.look({.leader_commit = 5100, .commit = 5100, .applied = 5000}, now);
    CHECK(member.is_caught_up());

    // A snapshot holds the state, and the log goes on.
    for (const std::int64_t commit : {6000, 7000}) {
        now = now + seconds(5);
        member.look({.leader_commit = commit, .commit = commit, .applied = 5000}, now);
        CHECK(member.is_caught_up());
    }

    member.look({.leader_commit = 8000, .commit = 7000, .applied = 7000}, now);
    member.look({.leader_commit = 9000, .commit = 7000, .applied = 7000}, now + seconds(2));
    CHECK_FALSE(member.is_caught_up());
}

TEST_CASE("time histogram: it times one position until the follower has reached it") {
    TimeHistogram times;
    const Instant begin{1000};
    times.watch(100, 100, begin);
    times.watch(200, 100, begin);
    times.watch(300, 150, begin + microseconds(40));
    times.watch(300, 200, begin + microseconds(100));
    CHECK(times.counts()[2] == 1);
    times.watch(300, 300, begin + seconds(2));
    CHECK(times.counts().back() == 1);
    CHECK(times.sum() == seconds(2));

    times.watch(400, 300, begin + seconds(2));
    times.forget();
    times.watch(400, 400, begin + seconds(9));
    CHECK(times.sum() == seconds(2));
}

TEST_CASE("time histogram: a stall counts for all the samples that it has delayed") {
    TimeHistogram times;
    Instant now{1000};
    std::int64_t end = 0;
    const auto commit = [&](Duration time, Duration pause) {
        ++end;
        times.watch(end, end - 1, now);
        times.watch(end, end, now + time);
        now = now + time + pause;
    };
    const auto above_100_ms = [&] { return times.counts()[11] + times.counts()[12]; };
    for (int i = 0; i < 800; ++i) {
        commit(milliseconds(1), milliseconds(1));
    }
    CHECK(times.counts()[5] == 800);
    CHECK(times.sum() == milliseconds(800));

    SUBCASE("the log goes on") {
        commit(milliseconds(401), {});
        CHECK(above_100_ms() == doctest::Approx(150).epsilon(0.01));
        CHECK(times.sum().ns == doctest::Approx(41e9).epsilon(0.01));
    }
    SUBCASE("the leader steps down") {
        times.watch(end + 1, end, now);
        times.give_up(now + milliseconds(401));
        CHECK(above_100_ms() == doctest::Approx(150).epsilon(0.01));
    }
    SUBCASE("an idle cluster has delayed nobody else") {
        commit(milliseconds(1), seconds(60));
        commit(milliseconds(401), {});
        CHECK(above_100_ms() == 1);
    }
}
