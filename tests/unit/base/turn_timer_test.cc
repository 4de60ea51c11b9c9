#include "base/turn_timer.h"

#include <doctest/doctest.h>

namespace fulmar::base {
namespace {

struct TimedLoop {
    /// Handles up to `messages` in one turn, and returns how many it has handled.
    int turn(int messages, Duration cost) {
        timer.begin(now);
        return go_on(messages, cost);
    }
    int go_on(int messages, Duration cost) {
        int handled = 0;
        for (; handled < messages && !timer.is_over(); ++handled) {
            now = now + cost;
            if (timer.count()) {
                timer.look(now);
                ++looks;
            }
        }
        return handled;
    }

    TurnTimer timer;
    Instant now;
    int looks = 0;
};

}  // namespace

TEST_CASE_FIXTURE(TimedLoop, "turn timer: quick handlers seldom read the clock") {
    CHECK(turn(5'000, nanoseconds(100)) == 5'000);
    looks = 0;
    CHECK(turn(3'200, nanoseconds(100)) == 3'200);
    CHECK(looks <= 105);
}

TEST_CASE_FIXTURE(TimedLoop, "turn timer: a slow handler ends the turn, however quick the last ones were") {
    for (int quick = 1'000; quick < 1'032; ++quick) {
        CHECK(turn(quick, nanoseconds(100)) == quick);
        CHECK(turn(40, milliseconds(700)) == 1);

        CHECK(turn(quick / 2, nanoseconds(100)) == quick / 2);
        CHECK(go_on(40, microseconds(20)) == 40);
        CHECK(go_on(40, milliseconds(700)) == 1);
    }
}

}  // namespace fulmar::base
