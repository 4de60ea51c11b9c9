#include "metrics/application_watch.h"

#include <doctest/doctest.h>

#include "looks.h"
#include "sequencer/client/process_counters.h"

namespace fulmar::metrics::test {

TEST_CASE(
    "application watch: it tells a slow application from one that is shut out, and from a stopped one") {
    Looks<ApplicationWatch> looks;
    const auto look = [&looks](std::int64_t index, Duration lag, std::int64_t waiting) {
        using namespace sequencer::counter_type;
        const std::string label = "sequencer counter: risk/a";
        return looks.next({{kLastIndex, index, label}, {kLag, lag.ns, label}, {kWaiting, waiting, label}})
            .at(0);
    };
    CHECK(look(0, {}, 0).name == "risk/a");
    CHECK(look(1000, {}, 5).messages_per_s == 0);
    const ApplicationRow busy = look(1500, milliseconds(3), 5);
    CHECK(busy.messages_per_s == 500);
    CHECK(busy.matter.empty());
    CHECK(look(1500, {}, 5).matter == "its messages do not get into the order, or it cannot read them back");
    CHECK(look(1600, seconds(2), 0).matter == "it is behind the end of the order");
    CHECK(looks.next({{sequencer::counter_type::kFailedSnapshots, 1}}).at(0).severity == Severity::kWarning);
    looks.silence_ms = 5000;
    CHECK(look(1600, {}, 0).matter == "its process has been silent for 5.0 s");
}

TEST_CASE("application watch: a replica that hangs in a handler is found by its unread feed") {
    const Look look(Instant{}, 0,
        {{.id = 4, .type_id = layout::counter_type::kSubscriberPosition, .owner_id = 9},
            {.id = 5,
                .type_id = sequencer::counter_type::kLastIndex,
                .owner_id = 8,
                .label = "index: risk/a"},
            {.id = 6,
                .type_id = sequencer::counter_type::kLastIndex,
                .owner_id = 9,
                .label = "index: risk/b"}});
    std::vector<ApplicationRow> rows{{.name = "risk/a"}, {.name = "risk/b"}};
    StreamRow feed{.is_receiving = true, .stream = 110, .delay = seconds(5), .backlog_counter = 4};
    mark_stopped_readers(rows, {feed}, look);
    CHECK(rows[1].matter.empty());
    feed.severity = Severity::kCritical;
    mark_stopped_readers(rows, {feed}, look);
    CHECK(rows[0].name == "risk/b");
    CHECK(rows[0].severity == Severity::kCritical);
    CHECK(rows[0].lag == seconds(5));
    CHECK(rows[1].matter.empty());
}

}  // namespace fulmar::metrics::test
