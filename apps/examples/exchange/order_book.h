/// The book of one instrument: what is for sale and what is wanted, at which price. The best price trades
/// first, and at one price the oldest order.
///
/// Price levels stand in a sorted array with the best at its end, where nearly all orders come and go.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "open_orders.h"

namespace exchange {

struct PriceLevel {
    std::int64_t price = 0;
    std::uint64_t quantity = 0;  ///< of all its orders
    OrderList<&Order::at_price> orders;
};

/// An order that came has traded with one that stood in the book.
struct Fill {
    Slot maker = kNoSlot;  ///< the one in the book; it stays there, if with no quantity left
    std::int64_t price = 0;
    std::uint32_t quantity = 0;
    std::uint64_t left_at_price = 0;
};

class OrderBook {
  public:
    explicit OrderBook(OpenOrders& orders);

    /// Trades with the one order that is first in line for `taker`, and takes the quantity off both. Nothing:
    /// the taker has no quantity left, or nobody takes its price.
    /// Whoever finds the maker without quantity removes it before the next call.
    [[nodiscard]] std::optional<Fill> match(Order& taker);

    /// Both return the quantity that now stands at the order's price.
    std::uint64_t add(Slot slot);
    std::uint64_t remove(Slot slot);

    /// From the worst to the best.
    [[nodiscard]] std::span<const PriceLevel> levels(Side side) const { return side_of(side); }

  private:
    using Levels = std::vector<PriceLevel>;

    [[nodiscard]] const Levels& side_of(Side side) const { return side == Side::kBuy ? bids_ : asks_; }
    [[nodiscard]] Levels& side_of(Side side) { return side == Side::kBuy ? bids_ : asks_; }
    /// The level of that price, or where it has to be inserted.
    [[nodiscard]] static Levels::iterator find(Levels& levels, Side side, std::int64_t price);

    OpenOrders* orders_;
    Levels bids_;
    Levels asks_;
};

}  // namespace exchange
