// tests/unit/skips_test.py runs these in several combinations.
#include <doctest/doctest.h>

#include "tests/unit/skip.h"

TEST_CASE("passes") {}

TEST_CASE("fails") {
    FAIL("on purpose");
}

TEST_CASE("skips") {
    fulmar::test::skip_case("no such device");
}

TEST_CASE("fails and skips") {
    FAIL_CHECK("on purpose");
    fulmar::test::skip_case("no such device");
}
