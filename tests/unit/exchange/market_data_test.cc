#include "apps/examples/exchange/market_data.h"

#include <doctest/doctest.h>

#include "tests/unit/exchange/observed.h"
#include "tests/unit/exchange/told.h"

namespace exchange_tests {

using namespace exchange;
using namespace exchange::test;

TEST_CASE("market data: who subscribes gets the books whole, and then each change") {
    Lines public_lines;
    const auto publish = [&](std::span<const std::byte> change, std::uint64_t) {
        public_lines.push_back(text_of(change));
    };
    MarketData market_data(publish);
    Observed observed(market_data);
    market_data.set_subscribed(true);
    observed.write(1, "sell 100 FULM 10");
    observed.write(1, "sell 100 FULM 11");
    observed.write(1, "buy 5 GULL 9");
    observed.write(1, "cancel 2");
    CHECK(public_lines.empty());  // that was before it was live

    market_data.on_live(observed.index);
    market_data.set_subscribed(true);
    CHECK(public_lines == Lines{"FULM sell at 10.00: 100, 0 traded", "GULL buy at 9.00: 5, 0 traded"});
    public_lines.clear();
    observed.write(2, "buy 40 FULM 10");
    market_data.set_subscribed(true);
    CHECK(public_lines == Lines{"FULM sell at 10.00: 60, 40 traded"});

    Records snapshot;
    REQUIRE(market_data.take_snapshot(snapshot, 1000));
    MarketData later(publish);
    for (const auto& record : snapshot.all) {
        REQUIRE(later.load_snapshot(record, 1));
    }
    CHECK(later.state_hash() == market_data.state_hash());
    public_lines.clear();
    later.on_live(observed.index);
    later.set_subscribed(true);
    CHECK(public_lines == Lines{"FULM sell at 10.00: 60, 0 traded", "GULL buy at 9.00: 5, 0 traded"});
}

}  // namespace exchange_tests
