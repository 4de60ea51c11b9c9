#include "base/parse.h"

#include <cstdint>

#include <doctest/doctest.h>

namespace fulmar::base {

TEST_CASE("parse: only a whole text that fits is a number") {
    CHECK(parse<int>("-12") == -12);
    CHECK(parse<std::uint8_t>("fF", 16) == 255);
    CHECK(parse<double>("0.25") == 0.25);
    for (const std::string_view text : {"", "256", "-1", "+1", " 1", "1 ", "0x1"}) {
        CHECK_FALSE(parse<std::uint8_t>(text));
    }
    int kept = 7;
    CHECK_FALSE(parse_into("8x", kept));
    CHECK(kept == 7);
}

TEST_CASE("parse: a number at the front is taken out of its text") {
    std::string_view text = "12-x";
    CHECK(take_number<int>(text) == 12);
    CHECK(text == "-x");
    CHECK_FALSE(take_number<int>(text));
    CHECK(text == "-x");
}

}  // namespace fulmar::base
