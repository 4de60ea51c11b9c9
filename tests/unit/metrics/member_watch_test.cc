#include "metrics/member_watch.h"

#include <doctest/doctest.h>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "looks.h"
#include "metrics/member_reading.h"
#include "metrics/own_streams.h"
#include "metrics/source_rows.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics::test {

namespace {

/// Returns the counters of member 1, which has the peers 0 and 2. Member 0 is never behind.
std::vector<MadeCounter> member_one(std::int64_t leader, std::int64_t commit, std::int64_t applied,
    std::int64_t of_two, std::int64_t link_to_two = 1) {
    using namespace cluster::counter_type;
    return {{kNodeRole, leader == 1 ? 2 : 0}, {kTerm, 4}, {kLeaderId, leader, "", {0, 1}},
        {kApplied, applied}, {kLeaderCommit, commit}, {kPeerAcknowledged, leader == 1 ? commit : -1},
        {kPeerLink, 1}, {kPeerAcknowledged, of_two, "", {0, 2}}, {kPeerLink, link_to_two, "", {0, 2}}};
}

}  // namespace

TEST_CASE("member watch: a leader names the follower that lacks what was committed a look ago") {
    Looks<MemberWatch> looks;
    (void)looks.next(member_one(1, 1000, 1000, 900));
    CHECK(looks.next(member_one(1, 2000, 2000, 1900))[2].matter.empty());
    const auto rows = looks.next(member_one(1, 5000, 5000, 1900));
    REQUIRE(rows.size() == 3);
    CHECK(rows[0].matter.empty());
    CHECK(rows[1].role == "leader");
    CHECK(rows[2].term == 4);
    CHECK(rows[2].delay == seconds(1));
    CHECK(rows[2].matter == "it is behind the committed log by 3.1 kB");
    CHECK(looks.next(member_one(1, 5000, 5000, 5000))[2].matter.empty());
}

TEST_CASE("member watch: a follower knows its own lag, and claims nothing about another follower") {
    Looks<MemberWatch> looks;
    (void)looks.next(member_one(0, 1000, 100, -1));
    const auto rows = looks.next(member_one(0, 1000, 500, -1));
    CHECK(rows[0].role == "leader");
    CHECK(rows[1].matter == "it is behind the committed log by 500 B");
    CHECK(rows[2].role == "unknown");
    CHECK(rows[2].matter.empty());
}

TEST_CASE("member watch: an idle cluster's troubles are told too") {
    Looks<MemberWatch> looks;
    CHECK(looks.next(member_one(1, 64, 64, 64, 0))[2].matter == "it cannot be reached");
    CHECK(looks.next(member_one(1, 64, 64, -1))[2].matter == "it does not follow the leader's log yet");
    CHECK(looks.next(member_one(1, 64, 64, -1, -1)).size() == 2);
    CHECK(looks.next(member_one(-1, 64, 64, -1))[1].matter == "it knows no leader");
    looks.silence_ms = 4000;
    const auto silent = looks.next(member_one(1, 64, 64, 64));
    REQUIRE(silent.size() == 1);
    CHECK(silent[0].matter == "its process has been silent for 4.0 s");
    CHECK(!silent[0].position);
}

TEST_CASE("member watch: it names a lost disk, a full disk, a failed snapshot and whose clock is wrong") {
    using namespace cluster::counter_type;
    const auto with = [](const std::vector<MadeCounter>& more) {
        auto counters = member_one(1, 64, 64, 64);
        counters.insert(counters.end(), more.begin(), more.end());
        return Looks<MemberWatch>().next(counters);
    };
    const auto restarted =
        with({{kInMemory, 1}, {kStanding, static_cast<int>(cluster::Standing::kOtherDisk)}})[1];
    CHECK(restarted.standing == "restarted");
    CHECK(restarted.matter ==
          "it has restarted under durability `memory`, and has no vote until a leader takes it in");
    CHECK(with({{kMayFoundAlone, 1}})[1].matter.ends_with("`may-found = false`"));
    CHECK(with({{kRingMissing, 1}})[1].matter.starts_with("it cannot make its member.ring"));
    const auto removed = with({{kStanding, static_cast<int>(cluster::Standing::kRemoved)}});
    REQUIRE(removed.size() == 1);
    CHECK(removed[0].matter == "it is configured, but not in the membership: see `fulmar cluster status`");
    const auto lost = with({{kPeerStanding, static_cast<int>(cluster::Standing::kOtherDisk), "", {0, 2}}})[2];
    CHECK(lost.severity == Severity::kCritical);
    CHECK(lost.matter == "it has lost its disk and has no vote: take it in with `fulmar cluster replace 2`");
    const MadeCounter other_disk{kPeerStanding, static_cast<int>(cluster::Standing::kOtherDisk), "", {0, 2}};
    CHECK(with({other_disk, {kNeedsRecovery, 1}})[2].matter == "it has lost its disk and has no vote");
    const std::string both = with({{kDiskLow, 1}, {kSnapshotFailing, 1}})[1].matter;
    CHECK(both.starts_with("its disk is nearly full, and a full disk ends a member: first make room"));
    CHECK(both.ends_with("; its last snapshot failed: `fulmar cluster status` says why"));
    CHECK(!with({{kDiskFree, -1}})[1].disk_free);

    const MadeCounter an_hour_behind{kPeerClockDifference, -seconds(3600).ns, "", {0, 2}};
    CHECK(with({an_hour_behind})[2].matter ==
          "its clock is wrong (60.0 min behind), so it campaigns last: check the time synchronisation");
    const auto rows = with({an_hour_behind, {kClockWrong, 1}});
    CHECK(rows[1].severity == Severity::kWarning);
    CHECK(rows[2].matter.empty());
    CHECK(with({{kPeerClockDifference, milliseconds(2).ns, "", {0, 2}}})[2].matter.empty());
}

TEST_CASE("member watch: a member is ready only while it works, votes and knows a leader") {
    using cluster::Standing;
    Looks<Calling<why_member_is_not_ready>> looks;
    const auto why = [&looks](std::int64_t leader, Standing standing) {
        auto counters = member_one(leader, 64, 64, -1);
        counters.push_back({cluster::counter_type::kStanding, static_cast<int>(standing)});
        return looks.next(counters);
    };
    CHECK(looks.next({}).empty());
    CHECK(why(0, Standing::kVoter).empty());
    CHECK(why(-1, Standing::kVoter) == "the member knows no leader");
    CHECK(why(0, Standing::kCatchingUp) == "the member is catching up with the log");
    CHECK(why(0, Standing::kOtherDisk).find("fulmar cluster replace") != std::string::npos);
    looks.silence_ms = 4000;
    CHECK(why(0, Standing::kVoter).ends_with("silent for 4.0 s"));
}

TEST_CASE("member watch: a member with Aeron's counters alone is shown without an id") {
    const auto rows = Looks<MemberWatch>().next(
        {{cluster::counter_type::kNodeRole, 2}, {cluster::counter_type::kCommitPosition, 96}});
    REQUIRE(rows.size() == 1);
    CHECK(!rows[0].member);
    CHECK(rows[0].position == 96);
    CHECK(rows[0].matter.empty());
}

TEST_CASE("member watch: lost clients and a disabled sequencer are problems") {
    const auto row_with = [](std::int32_t type, std::int64_t value) {
        auto counters = member_one(1, 1000, 1000, 1000);
        counters.push_back({type, value});
        return Looks<MemberWatch>().next(counters).at(1);
    };
    CHECK(row_with(cluster::counter_type::kClientsLost, 0).severity == Severity::kNone);
    CHECK(row_with(cluster::counter_type::kClientsLost, 1).severity == Severity::kWarning);
    CHECK(row_with(sequencer::counter_type::kDisabled, 1).severity == Severity::kCritical);
}

TEST_CASE("member watch: the log that a removed member leaves unread is no problem") {
    const auto matter_of = [](cluster::Standing standing) {
        const Look look({}, 0,
            {{.type_id = cluster::counter_type::kNodeRole, .owner_id = 9},
                {.type_id = cluster::counter_type::kStanding,
                    .value = static_cast<int>(standing),
                    .owner_id = 9}});
        std::vector<StreamRow> rows{
            {.is_receiving = true, .stream = 100, .clients = {"client 9"}, .matter = "stopped"}};
        name_own_streams(rows, look);
        return rows[0].matter;
    };
    CHECK(matter_of(cluster::Standing::kVoter) == "stopped");
    CHECK(matter_of(cluster::Standing::kRemoved).empty());
}

TEST_CASE("member watch: as in the status, a claim on the whole log is a trouble only at level 1") {
    using namespace sequencer::counter_type;
    auto counters = member_one(1, 64, 64, 64);
    counters.push_back({kApplicationState, 0, "", key_with_name("a")});
    counters.push_back({kApplicationLog, 1, "", key_with_name("a")});
    CHECK(Looks<Calling<source_rows>>().next(counters).at(0).troubles.size() == 1);
    counters.push_back({kOldestIndex, 1});
    CHECK(Looks<Calling<source_rows>>().next(counters).at(0).troubles.empty());
}

}  // namespace fulmar::metrics::test
