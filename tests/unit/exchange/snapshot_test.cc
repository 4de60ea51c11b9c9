#include <doctest/doctest.h>

#include "apps/examples/exchange/order_flow.h"
#include "tests/unit/exchange/observed.h"
#include "tests/unit/exchange/told.h"

namespace exchange_tests {

using namespace exchange;
using namespace exchange::test;

TEST_CASE("engine: one that comes from a snapshot says the same as one that was always there") {
    Exchange before;
    OrderFlow flow(1);
    for (int i = 0; i < 2000; ++i) {
        before.write(static_cast<fulmar::SourceId>(1 + i % 3), flow.next());
        flow.accepted(before.index);
    }
    REQUIRE(before.engine.open_orders() > 100);

    Records records;
    int steps = 1;
    while (!before.engine.take_snapshot(records, 1000)) {
        ++steps;
    }
    CHECK(steps > 1);
    Exchange after;
    for (const auto& record : records.all) {
        REQUIRE(after.engine.load_snapshot(record, 1));
    }
    after.index = before.index;
    CHECK(after.engine.state_hash() == before.engine.state_hash());

    for (int i = 0; i < 2000; ++i) {
        const auto request = flow.next();
        const auto gateway = static_cast<fulmar::SourceId>(1 + i % 3);
        REQUIRE(after.write(gateway, request) == before.write(gateway, request));
        flow.accepted(before.index);
    }
    after.turn.lines.clear();
    before.turn.lines.clear();
    after.engine.on_source({1, "alice"}, fulmar::SourceEvent::kGone, after.turn);
    before.engine.on_source({1, "alice"}, fulmar::SourceEvent::kGone, before.turn);
    CHECK(after.turn.lines == before.turn.lines);
    CHECK(after.engine.state_hash() == before.engine.state_hash());
}

TEST_CASE("engine: a record that no snapshot has is refused") {
    Exchange exchange;
    exchange.write(1, "buy 10 FULM 10");
    Records records;
    REQUIRE(exchange.engine.take_snapshot(records, 1000));
    Engine engine;
    REQUIRE(engine.load_snapshot(records.all.front(), 1));
    CHECK_FALSE(engine.load_snapshot(records.all.front(), 1));  // the same order again
    CHECK_FALSE(engine.load_snapshot(std::span(records.all.front()).first(20), 1));
    CHECK(engine.open_orders() == 1);
}

}  // namespace exchange_tests
