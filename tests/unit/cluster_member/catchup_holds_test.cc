// Which followers hold a leader's log.
#include "cluster_member/catchup_holds.h"

#include <doctest/doctest.h>

TEST_CASE("catch-up holds: a follower holds its own position, while that moves") {
    using namespace fulmar;
    const auto at = [](std::int64_t second) { return Instant{} + seconds(second); };
    cluster::CatchupHolds holds;
    CHECK(holds.held_from(0, at(0)) == INT64_MAX);
    holds.note(1, 100, at(0));
    holds.note(2, 200, at(0));
    CHECK(holds.held_from(0, at(1)) == 100);
    CHECK(holds.held_from(101, at(1)) == 200);

    holds.note(1, 100, at(4));
    holds.note(2, 300, at(4));
    CHECK(holds.held_from(0, at(6)) == 300);
    holds.release(2);
    CHECK(holds.held_from(0, at(6)) == INT64_MAX);
    holds.note(1, 132, at(7));
    CHECK(holds.held_from(0, at(7)) == 132);
}
