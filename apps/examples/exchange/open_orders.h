/// The orders that are open: found by their ids, and linked into lists of what came first.
///
/// An order keeps its place in memory, its slot, as long as it is open. Lists run through the orders
/// themselves, so that entering and leaving one takes no memory and no search.
/// threads: one owner. The constructor takes all the memory that there will be.
#pragma once

#include <cstdint>
#include <vector>

#include "fulmar/application.h"
#include "messages.h"

namespace exchange {

using Slot = std::uint32_t;
inline constexpr Slot kNoSlot = 0;

/// An order's place in a list.
struct Neighbours {
    Slot older = kNoSlot;
    Slot newer = kNoSlot;
};

struct Order {
    std::uint64_t id = 0;  ///< greater than that of any order before
    std::int64_t price = 0;
    std::uint32_t quantity = 0;  ///< still open
    std::uint32_t account = 0;
    fulmar::SourceId gateway = 0;
    std::uint16_t instrument = 0;
    Side side = Side::kBuy;
    bool expires = false;  ///< it has a timer

    Neighbours at_price{};
    Neighbours of_gateway{};
    Neighbours of_all{};
    Slot next_in_bucket = kNoSlot;
};
static_assert(sizeof(Order) == 64, "a cache line");

/// An order's small fields as one number, for hashes.
[[nodiscard]] inline std::uint64_t terms_of(const Order& order) {
    return std::uint64_t{order.gateway} << 32 | std::uint64_t{order.instrument} << 16 |
           static_cast<std::uint64_t>(order.side) << 8 | std::uint64_t{order.expires};
}

class OpenOrders {
  public:
    explicit OpenOrders(std::uint32_t orders_max);

    [[nodiscard]] bool is_full() const { return free_ == kNoSlot; }
    [[nodiscard]] std::uint32_t size() const { return size_; }
    /// Not while it is full.
    Slot add(const Order& order);
    /// It must have left all lists.
    void remove(Slot slot);
    /// kNoSlot: no such order is open.
    [[nodiscard]] Slot find(std::uint64_t id) const;

    [[nodiscard]] Order& operator[](Slot slot) { return slots_[slot]; }
    [[nodiscard]] const Order& operator[](Slot slot) const { return slots_[slot]; }

  private:
    [[nodiscard]] std::size_t bucket_of(std::uint64_t id) const;

    std::vector<Order> slots_;   // the first is never used
    std::vector<Slot> buckets_;  // by the last bits of an id
    Slot free_ = kNoSlot;        // the first of the free slots, which next_in_bucket links
    std::uint32_t size_ = 0;
};

/// Open orders from the oldest to the newest. kPlace: which of an order's places this list uses.
template <Neighbours Order::*kPlace>
struct OrderList {
    Slot oldest = kNoSlot;
    Slot newest = kNoSlot;

    void append(OpenOrders& orders, Slot slot) {
        orders[slot].*kPlace = {newest, kNoSlot};
        (newest == kNoSlot ? oldest : (orders[newest].*kPlace).newer) = slot;
        newest = slot;
    }
    void remove(OpenOrders& orders, Slot slot) {
        const auto [older, newer] = orders[slot].*kPlace;
        (older == kNoSlot ? oldest : (orders[older].*kPlace).newer) = newer;
        (newer == kNoSlot ? newest : (orders[newer].*kPlace).older) = older;
    }
};

}  // namespace exchange
