#include "metrics/application_watch.h"

#include <doctest/doctest.h>

#include "looks.h"
#include "sequencer_client/process_counters.h"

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
    CHECK(look(1500, {}, 5).matter == "its messages do not get into the order");
    CHECK(look(1600, seconds(2), 0).matter == "it is behind the end of the order");
    CHECK(looks.next({{sequencer::counter_type::kFailedSnapshots, 1}}).at(0).severity == Severity::kWarning);
    looks.silence_ms = 5000;
    CHECK(look(1600, {}, 0).matter == "its process has been silent for 5.0 s");
}

}  // namespace fulmar::metrics::test
