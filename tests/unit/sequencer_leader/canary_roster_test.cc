// How long a member shows a canary that it no longer hears.
#include "sequencer/leader/status/canary_roster.h"

#include <doctest/doctest.h>

namespace fulmar::sequencer {

TEST_CASE("canary roster: a throw stays for an hour, or until its application has another canary") {
    const Instant start{};
    CanaryRoster roster;
    roster.take({.name = "engine", .replica = "silent", .instance = 1}, start);
    roster.take({.name = "engine", .replica = "thrown", .instance = 2, .threw_at = 7}, start);
    roster.take({.name = "audit", .replica = "other", .instance = 3}, start);
    roster.forget_silent(start + seconds(5));
    CHECK(roster.all().size() == 3);
    roster.forget_silent(start + seconds(3600));
    REQUIRE(roster.all().size() == 1);
    CHECK(roster.all().front().said.replica == "thrown");

    SUBCASE("the hour passes") {
        roster.forget_silent(start + seconds(3601));
        CHECK(roster.all().empty());
    }
    SUBCASE("another canary starts") {
        roster.take({.name = "engine", .replica = "fixed", .instance = 4}, start + seconds(3600));
        REQUIRE(roster.all().size() == 1);
        CHECK(roster.all().front().said.replica == "fixed");
    }
}

}  // namespace fulmar::sequencer
