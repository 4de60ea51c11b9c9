// The counters of latency on a sequencer whose syncs take 10 ms.
#include <cstdint>
#include <cstdlib>
#include <map>

#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/status/counters.h"
#include "tests/scenario/eager_scene.h"

namespace fulmar::scenario {
namespace {

using sequencer::LatencyPart;

class LatencyScene : public EagerScene {
  public:
    /// Sends requests, and the replica stands still for a while after each one.
    void ask_with_pauses(const Started& started, Duration duration) {
        (void)asker();
        for (int i = 0; i < 7; ++i) {
            pause(started, duration);
            (void)time_until(&Asker::answered);
        }
    }
    /// Reads a member's counters of latency, once they are up to date.
    void read_counters(int id) {
        run_for(milliseconds(1'200));
        values.clear();
        connect(id)->counters().for_each([this](const observe::CounterView& counter) {
            if (counter.type_id >= sequencer::counter_type::kLatencyUnanswered &&
                counter.type_id < sequencer::latency_counter_type(sequencer::kLatencyParts, 0)) {
                values[counter.type_id] = counter.value;
            }
        });
    }
    [[nodiscard]] std::int64_t median_of(LatencyPart part) const {
        return values.at(sequencer::latency_counter_type(static_cast<std::size_t>(part), 0));
    }
    static void check_near(std::int64_t found_ns, Duration expected) {
        CHECK_MESSAGE(std::abs(found_ns - expected.ns) * 5 < expected.ns, found_ns, " ns for ", expected.ns);
    }

    std::map<std::int32_t, std::int64_t> values;  // by type
};

TEST_CASE_FIXTURE(LatencyScene, "latency: a replica's delay shows as handling, and only on the leader") {
    ask_with_pauses(add_replica(kClients, false), kSync + milliseconds(50));
    read_counters(leader());
    check_near(median_of(LatencyPart::kRequestCommit), kSync);
    check_near(median_of(LatencyPart::kHandling), milliseconds(50));
    check_near(median_of(LatencyPart::kAnswerCommit), kSync);
    check_near(median_of(LatencyPart::kTotal), milliseconds(50) + kSync * 2);
    CHECK(values.at(sequencer::counter_type::kLatencyUnanswered) == 0);
    read_counters(follower());
    CHECK(values.empty());
}

TEST_CASE_FIXTURE(LatencyScene, "latency: an eager replica does not wait for the request's commit") {
    ask_with_pauses(add_replica(leader(), true), milliseconds(5));
    read_counters(leader());
    CHECK(median_of(LatencyPart::kRequestCommit) == 0);
    check_near(median_of(LatencyPart::kHandling), milliseconds(5));
}

TEST_CASE_FIXTURE(LatencyScene, "latency: requests without an answer and held time are counted apart") {
    const Started started = add_replica(kClients, false);
    (void)time_until(&Asker::answered);
    REQUIRE(member(leader()).operators().on_verb(cluster::OperatorVerb::kSuspend, leader()));
    run_for(milliseconds(100));
    asker().send();
    run_for(milliseconds(900));
    REQUIRE(member(leader()).operators().on_verb(cluster::OperatorVerb::kResume, leader()));
    REQUIRE(run_until([this] { return asker().answered == asker().sent; }, seconds(5)));
    replica(started).application.is_silent = true;
    (void)time_until(&Asker::sequenced);
    read_counters(leader());
    CHECK(values.at(sequencer::counter_type::kLatencyUnanswered) == 1);
    check_near(values.at(sequencer::counter_type::kLatencyHeld), seconds(1));
    const auto total = static_cast<std::size_t>(LatencyPart::kTotal);
    CHECK(values.at(sequencer::latency_counter_type(total, sequencer::kLatencyQuantiles.size() - 1)) <
          (kSync * 5).ns);
}

}  // namespace
}  // namespace fulmar::scenario
