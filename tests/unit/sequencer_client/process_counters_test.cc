#include "sequencer/client/process_counters.h"

#include "tests/unit/cluster_client/scripted_cluster.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using fulmar::cluster_client::test::Stage;

TEST_CASE("process counters: the time that a message takes, however many come in a batch") {
    Stage stage;
    ProcessCounters counters(*stage.client, "desk");
    const auto value = [&](std::int32_t type_id) {
        std::int64_t found = -1;
        stage.client->counters().for_each([&](const observe::CounterView& counter) {
            found = counter.type_id == type_id ? counter.value : found;
        });
        return found;
    };
    // It begins in the middle of the order, and handles 20 messages in 2 us of each millisecond.
    for (std::uint64_t index = 5'000; index < 10'000; index += 20) {
        stage.run(milliseconds(1));
        counters.on_round(stage.now(), stage.now() + microseconds(2), index, true);
    }
    CHECK(value(counter_type::kLastIndex) == 9'980);
    CHECK(value(counter_type::kServiceTime) == 100);
    CHECK(value(counter_type::kLag) == 0);
    counters.set_waiting(7);
    CHECK(value(counter_type::kWaiting) == 7);
    const Instant before = stage.now() + microseconds(2);
    stage.run(milliseconds(5));
    counters.on_round(stage.now(), stage.now(), 9'990, false);
    CHECK(value(counter_type::kLag) == (stage.now() - before).ns);
}
