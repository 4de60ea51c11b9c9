#include "base/backoff.h"

#include <cstdint>
#include <initializer_list>

#include <doctest/doctest.h>

using namespace fulmar;

TEST_CASE("backoff: the wait doubles up to its limit, and a reset starts over") {
    base::Backoff backoff(milliseconds(20), milliseconds(100));
    for (int round = 0; round < 2; ++round) {
        for (const int expected_ms : {20, 40, 80, 100, 100}) {
            CHECK(backoff.wait() == milliseconds(expected_ms));
            CHECK(backoff.next() == milliseconds(expected_ms));
        }
        backoff.reset();
    }
    backoff.lengthen();
    CHECK(backoff.wait() == milliseconds(40));
}

TEST_CASE("backoff: a count of failures gives the same waits as lengthening") {
    for (const Duration first : {Duration{}, nanoseconds(3), nanoseconds(50), nanoseconds(101), seconds(1)}) {
        base::Backoff backoff(first, nanoseconds(101));
        for (std::size_t failures = 0; failures < 10; ++failures) {
            const Duration counted = backoff.wait_after(failures);
            CHECK(counted == backoff.next());
        }
    }
    CHECK(base::Backoff(milliseconds(1), seconds(1)).wait_after(SIZE_MAX) == seconds(1));
}

TEST_CASE("backoff: a first wait above the limit is used once") {
    base::Backoff backoff(seconds(3), seconds(1));
    CHECK(backoff.next() == seconds(3));
    CHECK(backoff.next() == seconds(1));
    CHECK(backoff.next() == seconds(1));
}

TEST_CASE("backoff: the largest limit does not overflow") {
    constexpr base::Backoff kUnlimited(nanoseconds(1), nanoseconds(INT64_MAX));
    CHECK(kUnlimited.wait_after(62) == nanoseconds(std::int64_t{1} << 62));
    CHECK(kUnlimited.wait_after(63) == nanoseconds(INT64_MAX));
}
