// A member that lacks the log names no place. The others may have purged the log after its newest one.
#include "sequencer/client/locator.h"

#include "tests/scenario/sequencer_stage.h"

namespace fulmar::scenario {

TEST_CASE("locator: a member that is behind leaves the answer to another one") {
    using sequencer::LocateBy;
    agent::DriverOptions driver = sim::base_plan(1).driver;
    driver.client_liveness_timeout = seconds(10);
    driver.publication_unblock_timeout = seconds(15);
    SequencerStage stage(microseconds(100), seconds(10), {microseconds(100), microseconds(500)}, driver);
    stage.run_for(milliseconds(100));
    const int leader = stage.leader();
    const int behind = (leader + 1) % SequencerStage::kMembers;
    for (const int other : {leader, (leader + 2) % SequencerStage::kMembers}) {
        stage.net.cut(other, behind, Instant::never());
    }
    const auto client = stage.connect(SequencerStage::kClients);
    const SequencerOptions options = stage.options_at(SequencerStage::kClients);
    REQUIRE(stage.member(leader).operators().on_verb(cluster::OperatorVerb::kSnapshot, -1));
    stage.run_for(milliseconds(100));
    const std::int64_t end = stage.member(leader).state().position();
    REQUIRE(stage.member(behind).state().position() < end);

    sequencer::Locator::Wanted wanted{.by = LocateBy::kPosition, .value = end, .member = behind};
    SUBCASE("it has not reached the position") {}
    SUBCASE("it has an empty disk, and is asked for the oldest place") {
        stage.host(behind).kill(std::nullopt);
        stage.host(behind).lose_disk();
        stage.host(behind).start();
        wanted.by = LocateBy::kOldest;
    }
    cluster_client::Visitor visitor(*client, {.members = options.members, .channel = options.channel});
    sequencer::Locator locator(visitor, wanted);
    const auto is_found = [&] {
        client->poll();
        return locator.poll(client->now());
    };
    REQUIRE(stage.run_until(is_found, seconds(10)));
    CHECK(locator.result().end.position >= end);
}

}  // namespace fulmar::scenario
