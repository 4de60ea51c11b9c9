#include "apps/examples/exchange/risk.h"

#include <doctest/doctest.h>

#include "tests/unit/exchange/observed.h"
#include "tests/unit/exchange/told.h"

namespace exchange_tests {

using namespace exchange;
using namespace exchange::test;

TEST_CASE("risk: positions follow trades, and one that goes beyond the limit is named once") {
    Lines warnings;
    Risk risk(50, [&](const std::string& warning) { warnings.push_back(warning); });
    Observed observed(risk);
    risk.on_live(0);
    observed.write(1, "sell 100 FULM 10");
    observed.write(2, "buy 50 FULM 10");
    CHECK(warnings.empty());
    observed.write(2, "buy 1 FULM 10");
    observed.write(2, "buy 1 FULM 10");
    CHECK(warnings ==
          Lines{"account 102 has 51 FULM, its limit is 50", "account 101 has -51 FULM, its limit is 50"});
    CHECK(risk.position(102, 0) == 52);
    CHECK(risk.position(101, 0) == -52);
    CHECK(risk.position(102, 1) == 0);
}

TEST_CASE("risk: an observer that joins late warns of what is so now") {
    Lines warnings;
    Risk risk(50, [&](const std::string& warning) { warnings.push_back(warning); });
    Observed observed(risk);
    observed.write(1, "sell 100 FULM 10");
    observed.write(2, "buy 100 FULM 10");
    observed.write(2, "sell 60 FULM 10");
    observed.write(1, "buy 60 FULM 10");
    observed.write(3, "sell 60 GULL 10");
    observed.write(1, "buy 60 GULL 10");
    CHECK(warnings.empty());
    Records snapshot;
    REQUIRE(risk.take_snapshot(snapshot, 1000));
    Risk later(50, [&](const std::string& warning) { warnings.push_back(warning); });
    for (const auto& record : snapshot.all) {
        REQUIRE(later.load_snapshot(record, 1));
    }
    CHECK(later.state_hash() == risk.state_hash());
    later.on_live(0);
    CHECK(warnings ==
          Lines{"account 101 has 60 GULL, its limit is 50", "account 103 has -60 GULL, its limit is 50"});
}

}  // namespace exchange_tests
