#include "transport/reordering.h"

#include <doctest/doctest.h>

#include "transport/receive_window.h"

using namespace fulmar;

TEST_CASE("reordering: the gap timeout follows the lateness, stays below its limit, and fades with losses") {
    transport::Reordering path;
    path.limit_to(milliseconds(80));
    CHECK(path.gap_timeout() == Duration{});
    path.on_late(milliseconds(4));
    CHECK(path.gap_timeout() == milliseconds(5));
    path.on_late(seconds(1));
    CHECK(path.gap_timeout() == milliseconds(80));
    path.limit_to(milliseconds(10));
    CHECK(path.gap_timeout() == milliseconds(10));
    for (std::int64_t i = 0; i < 100; ++i) {
        path.on_repair(i * 32, i * 32 + 32, milliseconds(20));
    }
    CHECK(path.gap_timeout() < microseconds(20));
}

TEST_CASE("reordering: only the first copy of what has filled a gap proves it late") {
    transport::Reordering path;
    path.limit_to(milliseconds(80));
    path.on_repair(1024, 2048, milliseconds(4));
    CHECK(path.on_duplicate(0, 1024) == 0);
    CHECK(path.on_duplicate(2048, 3072) == 0);
    CHECK(path.gap_timeout() == Duration{});
    CHECK(path.on_duplicate(512, 1536) == 512);
    CHECK(path.on_duplicate(1536, 4096) == 512);
    CHECK(path.on_duplicate(1024, 2048) == 0);
    CHECK(path.gap_timeout() == milliseconds(5));
}

TEST_CASE("receive_window: a cut is undone if its losses were late packets, and only then") {
    constexpr std::int32_t kPacket = 1408;
    constexpr std::int32_t kFlight = 100 * kPacket;
    for (const bool is_lost : {false, true}) {
        CAPTURE(is_lost);
        transport::ReceiveWindow window({.shrinks = true}, kFlight, kPacket, {}, 0);
        window.on_loss(0, std::int64_t{20} * kPacket);
        REQUIRE(window.flight() < kFlight);
        for (int i = 0; i < 20; ++i) {
            if (is_lost) {
                window.on_loss(0, kPacket);  // What comes late is another packet.
            }
            window.on_late(kPacket);
        }
        CHECK((window.flight() < kFlight) == is_lost);
    }
}
