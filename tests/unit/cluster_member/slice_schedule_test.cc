// Which duty cycles of a member take a slice, and which do the chores.
#include "cluster_member/slice_schedule.h"

#include <doctest/doctest.h>

#include "cluster_member/chore_schedule.h"

namespace fulmar::cluster::test {

TEST_CASE("slice schedule: after the chores, free duty cycles take slices until none is left") {
    const Instant start = Instant{} + seconds(1);
    SliceSchedule slices;
    CHECK(!slices.is_due(start, true));
    slices.on_chores(start);
    for (Instant now = start; now < start + milliseconds(2); now = now + microseconds(100)) {
        CHECK(!slices.is_due(now, false));
        CHECK(slices.is_due(now, true));
        slices.on_slice(now);
    }
    slices.on_none_left();
    CHECK(!slices.is_due(start + seconds(1), true));
}

TEST_CASE(
    "slice schedule: a member that is never free waits once, and then takes a slice in each duty cycle") {
    const Instant start = Instant{} + seconds(1);
    SliceSchedule slices;
    slices.on_chores(start);
    slices.on_chores(start + microseconds(250));
    CHECK(!slices.is_due(start + microseconds(499), false));
    for (int us = 500; us < 510; ++us) {
        CHECK(slices.is_due(start + microseconds(us), false));
        slices.on_slice(start + microseconds(us));
    }
}

TEST_CASE("slice schedule: slow duty cycles and slices that never end leave the work to the chores") {
    const Instant start = Instant{} + seconds(1);
    SliceSchedule slices;
    CHECK(slices.keeps_up(start, microseconds(5)));
    CHECK(!slices.keeps_up(start, microseconds(250)));
    for (Instant now = start; now < start + milliseconds(10); now = now + microseconds(100)) {
        CHECK(slices.keeps_up(now, microseconds(100)));
        slices.on_chores(now);
        slices.on_slice(now);
    }
    CHECK(!slices.keeps_up(start + milliseconds(10), microseconds(100)));
    slices.on_none_left();
    CHECK(slices.keeps_up(start + milliseconds(10), microseconds(100)));
}

TEST_CASE("chore schedule: chores yield four duty cycles at most, and no more while they find work") {
    const Instant now = Instant{} + seconds(1);
    ChoreSchedule chores;
    chores.on_done(now, 0);
    for (int i = 0; i < 4; ++i) {
        REQUIRE(chores.may_yield());
        chores.yield(now);
        CHECK(chores.is_due(now));
    }
    CHECK(!chores.may_yield());
    chores.on_done(now, 1);
    CHECK(!chores.may_yield());
}

TEST_CASE("chore schedule: a sleeper skips them for 2 ms, but only after a wake-up by a message") {
    const Instant done = Instant{} + seconds(1);
    const Instant woken = done + milliseconds(1);
    ChoreSchedule chores;
    chores.on_done(done, 0);
    chores.on_woken(woken);
    CHECK(!chores.may_rest());
    chores.on_messages(1);
    CHECK(chores.may_rest());
    CHECK(!chores.is_due(woken + microseconds(500)));
    CHECK(chores.next_look() == done + milliseconds(2));
    chores.on_woken(done + milliseconds(2));
    chores.on_messages(1);
    CHECK(!chores.may_rest());
    chores.on_done(done + milliseconds(3), 1);
    chores.on_woken(done + milliseconds(4));
    chores.on_messages(1);
    CHECK(!chores.may_rest());
}

}  // namespace fulmar::cluster::test
