#include "metrics/trail.h"

#include <doctest/doctest.h>

namespace fulmar::metrics::test {

TEST_CASE("trail: the age of the oldest data survives more looks than the trail has marks") {
    Trail trail;
    for (std::int64_t second = 1; second <= 1000; ++second) {
        REQUIRE(trail.lag(Instant{seconds(second).ns}, 100 * second, 0) == seconds(second - 1));
    }
    const Instant end{seconds(1000).ns};
    CHECK(trail.lag(end, 100'000, 99'850) == seconds(1));
    CHECK(trail.lag(end, 100'000, 100'000) == Duration{});
}

}  // namespace fulmar::metrics::test
