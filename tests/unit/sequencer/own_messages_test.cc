#include "sequencer/order/own_messages.h"

#include <doctest/doctest.h>

using namespace fulmar::sequencer;

TEST_CASE("own messages: an index leads to the writer's own number") {
    OwnMessages own;
    CHECK(own.find(5) == 0);
    own.add({10, 1, 3});
    own.add({13, 4, 1});  // right behind it
    own.add({20, 5, 2});
    CHECK(own.size() == 2);
    CHECK(own.find(9) == 0);
    CHECK(own.find(10) == 1);
    CHECK(own.find(13) == 4);
    CHECK(own.find(14) == 0);
    CHECK(own.find(21) == 6);
    CHECK(own.find(22) == 0);
}

TEST_CASE("own messages: the oldest are forgotten") {
    OwnMessages own;
    constexpr std::uint64_t kRuns = OwnMessages::kRunsMax + 100;
    for (std::uint64_t i = 1; i <= kRuns; ++i) {
        own.add({2 * i, i, 1});
    }
    CHECK(own.size() == OwnMessages::kRunsMax);
    CHECK(own.find(200) == 0);
    for (std::uint64_t i = 101; i <= kRuns; ++i) {
        REQUIRE(own.find(2 * i) == i);
        REQUIRE(own.find(2 * i + 1) == 0);
    }
}

TEST_CASE("own messages: answers may come in any order") {
    OwnMessages own;
    constexpr std::uint64_t kRuns = OwnMessages::kRunsMax + 10;
    for (std::uint64_t i = 1; i <= kRuns; ++i) {
        own.add({10 * i, 3 * i, 3});
        const std::uint64_t oldest = i > OwnMessages::kRunsMax ? i - OwnMessages::kRunsMax + 1 : 1;
        for (const std::uint64_t run : {oldest, i, (oldest + i) / 2, (oldest + i) / 2 + 1}) {
            if (run <= i) {
                REQUIRE(own.find(10 * run + 2) == 3 * run + 2);
                REQUIRE(own.find(10 * run + 3) == 0);
            }
        }
        REQUIRE(own.find(10 * (oldest - 1) + 1) == 0);
    }
}
