#include "apps/examples/exchange/request_line.h"

#include <doctest/doctest.h>

#include "apps/examples/exchange/text.h"

namespace exchange_tests {

using namespace exchange;

namespace {

std::string read(std::string_view line) {
    const auto request = request_of(line, 7);
    return request ? text_of(*request) : request.error().message;
}

}  // namespace

TEST_CASE("request line: orders and cancels as people type them") {
    CHECK(read("buy 100 FULM 10.15") == "buy 100 FULM 10.15");
    CHECK(read("  sell\t1 TERN 7 for 5s\r") == "sell 1 TERN 7.00");
    CHECK(read("buy 1 FULM 0.5 for 250ms") == "buy 1 FULM 0.50");
    CHECK(read("cancel 17") == "cancel 17");
}

TEST_CASE("request line: what is wrong is named, with an example of what is right") {
    const std::string usage =
        "write `buy 100 FULM 10.15`, `sell 100 FULM 10.15 for 5s` or `cancel 17`, with the order's number";
    for (const char* line :
        {"", "buy", "buy 100 FULM", "hold 100 FULM 10", "buy 1 FULM 10 until 5s", "cancel"}) {
        CHECK(read(line) == usage);
    }
    for (const char* price : {"ten", "-1", "1.", ".5", "1.234", "1.-1", "1.2.3", "99999999999"}) {
        CHECK(read("buy 100 FULM " + std::string(price)) ==
              "'" + std::string(price) + "' is not a price, such as 10.15");
    }
    CHECK(read("buy -1 FULM 10") == "'-1' is not a quantity, such as 100");
    CHECK(read("buy 1 COD 10") == "'COD' is not traded here; these are: FULM GULL SKUA TERN");
    for (const char* time : {"5", "s", "ms", "5m", "99999999s"}) {
        CHECK(read("buy 1 FULM 10 for " + std::string(time)) ==
              "'" + std::string(time) + "' is not a time, such as 5s or 250ms");
    }
    CHECK(read("cancel all") == "'all' is not the number of an order");
}

}  // namespace exchange_tests
