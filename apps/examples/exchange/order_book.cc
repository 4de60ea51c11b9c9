#include "order_book.h"

#include <algorithm>

namespace exchange {
namespace {

constexpr std::size_t kUsualLevels = 1024;  // more of them take memory when they come

/// Whether one price trades before another on this side of the book.
constexpr bool is_ahead(Side side, std::int64_t price, std::int64_t other) {
    return side == Side::kBuy ? price > other : price < other;
}

}  // namespace

OrderBook::OrderBook(OpenOrders& orders) : orders_(&orders) {
    bids_.reserve(kUsualLevels);
    asks_.reserve(kUsualLevels);
}

std::optional<Fill> OrderBook::match(Order& taker) {
    Levels& makers = side_of(taker.side == Side::kBuy ? Side::kSell : Side::kBuy);
    if (taker.quantity == 0 || makers.empty()) {
        return std::nullopt;
    }
    PriceLevel& best = makers.back();
    if (is_ahead(taker.side, best.price, taker.price)) {
        return std::nullopt;  // a buyer would have to pay more than its limit, a seller to take less
    }
    Order& maker = (*orders_)[best.orders.oldest];
    const std::uint32_t quantity = std::min(taker.quantity, maker.quantity);
    taker.quantity -= quantity;
    maker.quantity -= quantity;
    best.quantity -= quantity;
    return Fill{best.orders.oldest, best.price, quantity, best.quantity};
}

std::uint64_t OrderBook::add(Slot slot) {
    const Order& order = (*orders_)[slot];
    Levels& levels = side_of(order.side);
    auto level = find(levels, order.side, order.price);
    if (level == levels.end() || level->price != order.price) {
        level = levels.insert(level, PriceLevel{.price = order.price});
    }
    level->orders.append(*orders_, slot);
    return level->quantity += order.quantity;
}

std::uint64_t OrderBook::remove(Slot slot) {
    const Order& order = (*orders_)[slot];
    Levels& levels = side_of(order.side);
    const auto level = find(levels, order.side, order.price);
    level->orders.remove(*orders_, slot);
    const std::uint64_t left = level->quantity -= order.quantity;
    if (level->orders.oldest == kNoSlot) {
        levels.erase(level);
    }
    return left;
}

OrderBook::Levels::iterator OrderBook::find(Levels& levels, Side side, std::int64_t price) {
    return std::lower_bound(levels.begin(), levels.end(), price,
        [side](const PriceLevel& level, std::int64_t wanted) { return is_ahead(side, wanted, level.price); });
}

}  // namespace exchange
