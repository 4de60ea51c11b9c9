#include "apps/examples/exchange/engine.h"

#include <doctest/doctest.h>

#include "tests/unit/exchange/told.h"

namespace exchange_tests {

using namespace exchange;
using namespace exchange::test;

TEST_CASE("engine: the best price trades first, and at one price the oldest order") {
    Exchange exchange;
    exchange.write(1, "sell 10 FULM 10.02");
    exchange.write(2, "sell 20 FULM 10.01");
    exchange.write(3, "sell 30 FULM 10.01");

    CHECK(exchange.write(4, "buy 55 FULM 10.02") ==
          Lines{
              "to 4: order 4 accepted",
              "to 4: order 4 executed: 20 at 10.01, 35 left",
              "to 2: order 2 executed: 20 at 10.01, 0 left",
              "to all: account 104 buys 20 FULM at 10.01 from account 102",
              "to all: FULM sell at 10.01: 30, 20 traded",
              "to 4: order 4 executed: 30 at 10.01, 5 left",
              "to 3: order 3 executed: 30 at 10.01, 0 left",
              "to all: account 104 buys 30 FULM at 10.01 from account 103",
              "to all: FULM sell at 10.01: 0, 30 traded",
              "to 4: order 4 executed: 5 at 10.02, 0 left",
              "to 1: order 1 executed: 5 at 10.02, 5 left",
              "to all: account 104 buys 5 FULM at 10.02 from account 101",
              "to all: FULM sell at 10.02: 5, 5 traded",
          });
    CHECK(exchange.engine.open_orders() == 1);
}

TEST_CASE("engine: what is not executed stands in the book at its own price") {
    Exchange exchange;
    exchange.write(1, "buy 10 FULM 9.99");
    CHECK(exchange.write(2, "sell 15 FULM 9.98") ==
          Lines{
              "to 2: order 2 accepted",
              "to 2: order 2 executed: 10 at 9.99, 5 left",
              "to 1: order 1 executed: 10 at 9.99, 0 left",
              "to all: account 101 buys 10 FULM at 9.99 from account 102",
              "to all: FULM buy at 9.99: 0, 10 traded",
              "to all: FULM sell at 9.98: 5, 0 traded",
          });
    CHECK(exchange.write(1, "buy 1 FULM 9.97") ==
          Lines{"to 1: order 3 accepted", "to all: FULM buy at 9.97: 1, 0 traded"});
}

TEST_CASE("engine: instruments have books of their own") {
    Exchange exchange;
    exchange.write(1, "sell 10 FULM 10");
    CHECK(exchange.write(2, "buy 10 GULL 10").size() == 2);
    CHECK(exchange.engine.open_orders() == 2);
}

TEST_CASE("engine: an order is cancelled by its own gateway alone, and once") {
    Exchange exchange;
    exchange.write(1, "buy 10 FULM 10");
    const Lines unknown{"to 2: rejected: this gateway has no such order open"};
    CHECK(exchange.write(2, "cancel 1") == unknown);
    CHECK(exchange.write(1, "cancel 1") == Lines{"to 1: order 1 cancelled with 10 left: as requested",
                                               "to all: FULM buy at 10.00: 0, 0 traded"});
    CHECK(exchange.write(2, "cancel 1") == unknown);
}

TEST_CASE("engine: a gateway's orders are cancelled when its connection ends or is made anew") {
    for (const auto event : {fulmar::SourceEvent::kGone, fulmar::SourceEvent::kAgain}) {
        Exchange exchange;
        exchange.write(1, "buy 10 FULM 10");
        exchange.write(2, "buy 20 FULM 10");
        exchange.write(1, "sell 30 FULM 11");
        exchange.turn.lines.clear();
        exchange.engine.on_source({1, "alice"}, event, exchange.turn);
        CHECK(exchange.turn.lines == Lines{
                                         "to 1: order 1 cancelled with 10 left: its gateway was disconnected",
                                         "to all: FULM buy at 10.00: 20, 0 traded",
                                         "to 1: order 3 cancelled with 30 left: its gateway was disconnected",
                                         "to all: FULM sell at 11.00: 0, 0 traded",
                                     });
        CHECK(exchange.engine.open_orders() == 1);
    }
}

TEST_CASE("engine: an order with a lifetime is cancelled by its timer, which ends with the order") {
    Exchange exchange;
    exchange.write(1, "buy 10 FULM 10 for 250ms");
    exchange.write(1, "buy 10 FULM 10 for 5s");
    exchange.write(1, "buy 10 FULM 10 for 5s");
    CHECK(exchange.turn.timers.at(1) == exchange.turn.now_ns + 250'000'000);
    exchange.write(1, "cancel 2");
    exchange.write(2, "sell 10 FULM 10");  // takes the first
    CHECK(exchange.turn.timers.size() == 1);

    exchange.turn.lines.clear();
    exchange.engine.on_timer(3, exchange.turn);
    CHECK(exchange.turn.lines.front() == "to 1: order 3 cancelled with 10 left: its time is over");
    CHECK(exchange.engine.open_orders() == 0);
}

TEST_CASE("engine: what cannot be an order is rejected with the reason") {
    Exchange exchange;
    CHECK(exchange.write(1, "buy 0 FULM 10") == Lines{"to 1: rejected: a quantity is 1 to 1000000"});
    CHECK(exchange.write(1, "buy 1000001 FULM 10") == Lines{"to 1: rejected: a quantity is 1 to 1000000"});
    CHECK(exchange.write(1, "buy 1 FULM 0") == Lines{"to 1: rejected: a price is 0.01 to 1000000.00"});

    auto order = request_of("buy 1 FULM 10", 1).value();
    auto damaged = order;
    damaged[sbe::header_length<NewOrder> + sbe::offset_of<NewOrder, "side">] = std::byte{9};
    CHECK(exchange.write(1, damaged) == Lines{"to 1: rejected: an order is to buy or to sell"});
    damaged = order;
    damaged[sbe::header_length<NewOrder> + sbe::offset_of<NewOrder, "instrument">] = std::byte{9};
    CHECK(exchange.write(1, damaged) == Lines{"to 1: rejected: there is no such instrument"});
    order.pop_back();
    CHECK(exchange.write(1, order) == Lines{"to 1: rejected: the message cannot be read"});
    CHECK(exchange.engine.open_orders() == 0);
}

TEST_CASE("engine: messages of other applications are not answered") {
    Exchange exchange;
    const std::array<std::byte, 16> other{};
    CHECK(exchange.write(1, other).empty());
    CHECK(exchange.write(1, std::span(other).first(3)).empty());
}

TEST_CASE("engine: more orders than it has room for are rejected, until one leaves") {
    Exchange exchange(2);
    exchange.write(1, "buy 1 FULM 10");
    exchange.write(1, "buy 1 FULM 10");
    CHECK(exchange.write(1, "buy 1 FULM 10") ==
          Lines{"to 1: rejected: too many orders are open; try again later"});
    exchange.write(1, "cancel 1");
    CHECK(exchange.write(1, "buy 1 FULM 10").front() == "to 1: order 5 accepted");
}

}  // namespace exchange_tests
