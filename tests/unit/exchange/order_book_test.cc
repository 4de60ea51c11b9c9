#include "apps/examples/exchange/order_book.h"

#include <algorithm>
#include <vector>

#include <doctest/doctest.h>

#include "base/prng.h"

namespace exchange_tests {

using namespace exchange;

namespace {

/// A book as slow and as plain as can be: a row of orders, searched whole for the one that trades next.
class PlainBook {
  public:
    struct Trade {
        std::uint64_t maker = 0;
        std::int64_t price = 0;
        std::uint32_t quantity = 0;
        bool operator==(const Trade&) const = default;
    };

    std::vector<Trade> enter(Order order) {
        std::vector<Trade> trades;
        while (order.quantity > 0) {
            const auto next = first_for(order);
            if (next == orders.end()) {
                orders.push_back(order);
                break;
            }
            const auto quantity = std::min(order.quantity, next->quantity);
            trades.push_back({next->id, next->price, quantity});
            order.quantity -= quantity;
            next->quantity -= quantity;
            if (next->quantity == 0) {
                orders.erase(next);
            }
        }
        return trades;
    }

    std::vector<Order> orders;  // by age

  private:
    std::vector<Order>::iterator first_for(const Order& taker) {
        auto first = orders.end();
        for (auto each = orders.begin(); each != orders.end(); ++each) {
            const std::int64_t gain =
                taker.side == Side::kBuy ? taker.price - each->price : each->price - taker.price;
            const bool is_cheaper =
                first == orders.end() ||
                (taker.side == Side::kBuy ? each->price < first->price : each->price > first->price);
            if (each->side != taker.side && gain >= 0 && is_cheaper) {
                first = each;
            }
        }
        return first;
    }
};

struct Market {
    std::vector<PlainBook::Trade> enter(Order order) {
        std::vector<PlainBook::Trade> trades;
        while (const auto fill = book.match(order)) {
            trades.push_back({orders[fill->maker].id, fill->price, fill->quantity});
            if (orders[fill->maker].quantity == 0) {
                book.remove(fill->maker);
                orders.remove(fill->maker);
            }
        }
        if (order.quantity > 0) {
            book.add(orders.add(order));
        }
        return trades;
    }
    void cancel(std::uint64_t id) {
        const Slot slot = orders.find(id);
        REQUIRE(slot != kNoSlot);
        book.remove(slot);
        orders.remove(slot);
    }

    OpenOrders orders{1000};
    OrderBook book{orders};
};

/// Levels are sorted, not empty, and as large as their orders; the two sides do not overlap.
void check_levels(const Market& market) {
    std::uint32_t orders = 0;
    for (const Side side : {Side::kBuy, Side::kSell}) {
        const auto levels = market.book.levels(side);
        for (std::size_t i = 0; i < levels.size(); ++i) {
            if (i > 0) {
                REQUIRE((levels[i - 1].price < levels[i].price) == (side == Side::kBuy));
            }
            std::uint64_t quantity = 0;
            std::uint64_t newest = 0;
            for (Slot slot = levels[i].orders.oldest; slot != kNoSlot;
                 slot = market.orders[slot].at_price.newer) {
                REQUIRE(market.orders[slot].id > newest);
                newest = market.orders[slot].id;
                quantity += market.orders[slot].quantity;
                ++orders;
            }
            REQUIRE(quantity > 0);
            REQUIRE(levels[i].quantity == quantity);
        }
    }
    REQUIRE(orders == market.orders.size());
    const auto bids = market.book.levels(Side::kBuy);
    const auto asks = market.book.levels(Side::kSell);
    REQUIRE((bids.empty() || asks.empty() || bids.back().price < asks.back().price));
}

}  // namespace

TEST_CASE("order book: random orders trade as in a plain book, and its levels stay in order") {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        CAPTURE(seed);
        fulmar::base::Prng random(seed);
        Market market;
        PlainBook plain;
        std::size_t trades = 0;
        for (std::uint64_t id = 1; id <= 1000; ++id) {
            if (!plain.orders.empty() && random.chance(0.4)) {
                const auto cancelled =
                    plain.orders.begin() + static_cast<std::ptrdiff_t>(random.below(plain.orders.size()));
                market.cancel(cancelled->id);
                plain.orders.erase(cancelled);
            } else {
                const Order order{.id = id,
                    .price = random.between(95, 105),
                    .quantity = static_cast<std::uint32_t>(random.between(1, 50)),
                    .side = random.chance(0.5) ? Side::kBuy : Side::kSell};
                const auto expected = plain.enter(order);
                REQUIRE(market.enter(order) == expected);
                trades += expected.size();
            }
            check_levels(market);
        }
        CHECK(trades > 100);
    }
}

}  // namespace exchange_tests
