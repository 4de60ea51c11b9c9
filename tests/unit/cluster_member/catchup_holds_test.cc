// Which followers hold a leader's log, and what becomes of a catch-up that has ended.
#include "cluster_member/catchup_holds.h"

#include <doctest/doctest.h>

#include "cluster_member/subscription_group.h"
#include "tests/unit/cluster_log/log_source.h"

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

TEST_CASE("catch-up streams: one that was released up to the middle of a frame is still skipped to its end") {
    using namespace fulmar;
    cluster::test::LogSource source({.stream_id = 100, .term_length = 64 * 1024, .mtu = 1408}, 0, -1);
    const std::vector<std::byte> message(1000);
    REQUIRE(source.offer(message));
    const std::int64_t frame_at = source.position();
    REQUIRE(source.offer(message));
    REQUIRE(source.image().set_position(64));
    CHECK_FALSE(cluster::discard_unread(source.image()));
    CHECK(cluster::discard_unread(source.image(), frame_at));
    CHECK(source.image().position() == source.position());
    CHECK_FALSE(cluster::discard_unread(source.image(), frame_at));
}
