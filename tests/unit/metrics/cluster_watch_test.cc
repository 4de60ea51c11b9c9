#include "metrics/cluster_watch.h"

#include <doctest/doctest.h>

#include "cluster_member/member_counters.h"
#include "health/member_health.h"
#include "looks.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics::test {

namespace {

/// Returns the counters of a healthy leader of three members. Those in `changes` replace its own.
std::vector<MadeCounter> leader_with(const std::vector<MadeCounter>& changes) {
    using namespace cluster::counter_type;
    std::vector<MadeCounter> counters{{kNodeRole, 2}, {kLeaderId, 1, "", {0, 1}}, {kPeerLink, 1},
        {kPeerLink, 1, "", {0, 2}}, {kFailuresBearable, 1}, {sequencer::counter_type::kInputs, 0},
        {sequencer::counter_type::kLogAllowed, 1000}};
    counters.insert(counters.end(), changes.begin(), changes.end());
    return counters;
}

std::string cluster_matter(const std::vector<MadeCounter>& changes) {
    return Looks<ClusterWatch>().next(leader_with(changes)).at(0).matter;
}

}  // namespace

TEST_CASE("cluster watch: it warns when the next failure stops a cluster that could bear one") {
    using namespace cluster::counter_type;
    CHECK(cluster_matter({}).empty());
    CHECK(cluster_matter({{kFailuresBearable, 0}}) == "the next failure of a member stops it");
    CHECK(cluster_matter({{kFailuresBearable, 0}, {kPeerLink, -1}}).ends_with("take the removed members in"));
    CHECK(cluster_matter({{kFailuresBearable, 0}, {kPeerLink, -1}, {kVoters, 3}}).ends_with("stops it"));
    CHECK(cluster_matter({{kLeavingVoter, 0}}).starts_with("member 0 loses its vote"));
    CHECK(
        cluster_matter({{kFailuresBearable, -2}, {kStanding, static_cast<int>(cluster::Standing::kRemoved)}})
            .empty());
    CHECK(cluster_matter({{kVoters, 4}}).starts_with("4 voters bear no more failures than 3"));
    CHECK(cluster_matter({{kVoters, 5}}).empty());
    const std::vector<MadeCounter> one_of_two{
        {kNodeRole, 2}, {kLeaderId, 0}, {kPeerLink, 1, "", {0, 1}}, {kFailuresBearable, 0}};
    CHECK(Looks<ClusterWatch>().next(one_of_two).at(0).matter.empty());
    CHECK(cluster_matter({{kFailuresBearable, -1}, {kLeaderId, -1}}) == "too few members are left to go on");
    CHECK(cluster_matter({{kFailuresBearable, -1}})
              .starts_with("nothing is committed, because durability `all`"));
    CHECK(cluster_matter({{kFailuresBearable, -1}, {kNeedsRecovery, 1}})
              .ends_with("`fulmar cluster status` says how to recover"));
}

TEST_CASE("cluster watch: a short hold is normal, and a long one, a refusal and a suspension are not") {
    using namespace cluster::counter_type;
    CHECK(cluster_matter(
        {{sequencer::counter_type::kInputs, 1}, {sequencer::counter_type::kInputsStoppedMs, 20}})
              .empty());
    CHECK(cluster_matter(
        {{sequencer::counter_type::kInputs, 1}, {sequencer::counter_type::kInputsStoppedMs, 2000}})
              .ends_with("gateways' messages are held"));
    CHECK(cluster_matter({{sequencer::counter_type::kInputs, 2}}) == "gateways' messages are refused");
    CHECK(cluster_matter({{sequencer::counter_type::kInputs, -1}, {kSuspended, 1}})
              .ends_with("`fulmar cluster resume`"));
    CHECK(cluster_matter({{kSuspended, 1}, {kSuperseded, 1}})
              .starts_with("another cluster has taken its place"));
}

TEST_CASE("cluster watch: it warns of time that is ahead, and of log that an application will lose") {
    using namespace cluster::counter_type;
    CHECK(cluster_matter({{kTimeAhead, milliseconds(1).ns}, {sequencer::counter_type::kLogNeeded, 500}})
              .empty());
    CHECK(cluster_matter({{kTimeAhead, seconds(5).ns}})
              .starts_with("its time is ahead of the members' clocks by 5.0 s"));
    CHECK(cluster_matter({{sequencer::counter_type::kLogNeeded, 501}})
              .starts_with("an application has only an old snapshot and needs 501 B"));
}

TEST_CASE("cluster watch: it names who holds the log, and whose snapshots are missing") {
    namespace of_order = sequencer::counter_type;
    const auto about_audit = [](std::int32_t type, std::int64_t value) {
        return cluster_matter({{of_order::kOldestIndex, 1}, {of_order::kLogNeeded, 900},
            {of_order::kClaimBytes, 900, "", key_with_name("audit")},
            {type, value, "", key_with_name("audit")}});
    };
    CHECK(about_audit(of_order::kClaimState, 0).empty());
    CHECK(about_audit(of_order::kClaimState, 2)
              .starts_with("'audit' holds 900 B of log, over four fifths of the limit"));
    CHECK(about_audit(of_order::kClaimState, 4).ends_with("`fulmar sequencer retire audit`"));
    CHECK(about_audit(cluster::counter_type::kBackupClaimState, 1)
              .starts_with("backup 'audit' holds 0 B of log, over half of the limit"));
    CHECK(about_audit(cluster::counter_type::kBackupClaimState, 3)
              .starts_with("the members have removed log that backup 'audit' lacks"));
    CHECK(about_audit(of_order::kSnapshotsState, 2).starts_with("'audit' has no usable snapshots"));
    CHECK(
        cluster_matter({{of_order::kDiskAtReserve, 1}}).starts_with("a member's disk has only its reserve"));
    CHECK(cluster_matter({{of_order::kRetentionShortened, 1}, {of_order::kTimeKeptMs, 5000}})
              .starts_with("the members keep 5.0 s"));
    CHECK(cluster_matter({{of_order::kSourceIds, 52'427}}).empty());
    CHECK_FALSE(cluster_matter({{of_order::kSourceIds, 52'428}}).empty());
}

TEST_CASE("cluster watch: a member that stands for election has no leader, whichever it still names") {
    CHECK(Looks<ClusterWatch>().next(leader_with({})).at(0).leader == 1);
    auto counters = leader_with({});
    counters.front().value = 1;
    CHECK(!Looks<ClusterWatch>().next(counters).at(0).leader);
}

TEST_CASE("cluster watch: it tells the rate of the order, and nothing of a member that is silent") {
    using sequencer::counter_type::kSequencerIndex;
    Looks<ClusterWatch> looks;
    CHECK(
        looks.next(leader_with({{sequencer::counter_type::kSequencerIndex, 100}})).at(0).messages_per_s == 0);
    CHECK(looks.next(leader_with({{sequencer::counter_type::kSequencerIndex, 150}})).at(0).messages_per_s ==
          50);
    looks.silence_ms = 4000;
    CHECK(looks.next(leader_with({})).empty());
}

}  // namespace fulmar::metrics::test
