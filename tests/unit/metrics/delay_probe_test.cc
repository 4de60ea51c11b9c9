#include "metrics/delay_probe.h"

#include <doctest/doctest.h>

namespace fulmar::metrics::test {

TEST_CASE("delay probe: it reports at least half of the time that a backlog lasts, and never more") {
    const std::vector lasts{microseconds(10), milliseconds(5), seconds(60)};
    std::vector<StreamRow> rows(lasts.size(), {.backlog = 64, .backlog_end = 640});
    for (std::int32_t counter = 0; StreamRow & row : rows) {
        row.backlog_counter = counter++;
    }
    Duration elapsed{};
    probe_delays(
        rows,
        [&](std::int32_t counter) {
            return elapsed < lasts.at(static_cast<std::size_t>(counter)) ? 576 : 640;
        },
        [&](Duration pause) { return elapsed = elapsed + pause; });
    CHECK(rows[0].delay == Duration{});
    CHECK(rows[1].delay > microseconds(2500));
    CHECK(rows[1].delay < milliseconds(5));
    CHECK(rows[2].delay >= milliseconds(100));
    CHECK(elapsed < milliseconds(200));
}

}  // namespace fulmar::metrics::test
