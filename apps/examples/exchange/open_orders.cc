#include "open_orders.h"

#include <bit>
#include <utility>

namespace exchange {

OpenOrders::OpenOrders(std::uint32_t orders_max)
    : slots_(std::size_t{orders_max} + 1), buckets_(std::bit_ceil(slots_.size())) {
    for (Slot slot = orders_max; slot != kNoSlot; --slot) {
        slots_[slot].next_in_bucket = std::exchange(free_, slot);
    }
}

Slot OpenOrders::add(const Order& order) {
    const Slot slot = std::exchange(free_, slots_[free_].next_in_bucket);
    slots_[slot] = order;
    slots_[slot].next_in_bucket = std::exchange(buckets_[bucket_of(order.id)], slot);
    ++size_;
    return slot;
}

void OpenOrders::remove(Slot slot) {
    Slot* link = &buckets_[bucket_of(slots_[slot].id)];
    while (*link != slot) {
        link = &slots_[*link].next_in_bucket;
    }
    *link = std::exchange(slots_[slot].next_in_bucket, free_);
    free_ = slot;
    --size_;
}

Slot OpenOrders::find(std::uint64_t id) const {
    Slot slot = buckets_[bucket_of(id)];
    while (slot != kNoSlot && slots_[slot].id != id) {
        slot = slots_[slot].next_in_bucket;
    }
    return slot;
}

std::size_t OpenOrders::bucket_of(std::uint64_t id) const {
    // Ids grow, so that orders which came one after another are neighbours here as well, and in the cache.
    return id & (buckets_.size() - 1);
}

}  // namespace exchange
