// What replicas of the engine keep and compare: its open orders, from the oldest to the newest. Books and
// lists are made from them again, each order behind those that were there before it.
#include <array>
#include <string>

#include "engine.h"
#include "fulmar/sbe/encoder.h"
#include "state_hash.h"

namespace exchange {

bool Engine::take_snapshot(fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) {
    std::array<std::byte, sbe::encoded_length<OpenOrder>> buffer;
    Slot slot = saved_ == kNoSlot ? by_age_.oldest : orders_[saved_].of_all.newer;
    for (std::size_t written = 0; slot != kNoSlot && written < bytes_wanted; written += buffer.size()) {
        const Order& order = orders_[slot];
        sbe::Encoder<OpenOrder> record(buffer);
        record.set<"order">(order.id)
            .set<"price">(order.price)
            .set<"quantity">(order.quantity)
            .set<"account">(order.account)
            .set<"gateway">(order.gateway)
            .set<"instrument">(order.instrument)
            .set<"side">(order.side)
            .set<"expires">(order.expires);
        writer.write(*record.finish());
        saved_ = slot;
        slot = order.of_all.newer;
    }
    if (slot != kNoSlot) {
        return false;
    }
    saved_ = kNoSlot;
    return true;
}

fulmar::Status Engine::load_snapshot(std::span<const std::byte> bytes, std::uint32_t) {
    const auto record = sbe::Decoder<OpenOrder>::decode(bytes);
    if (!record) {
        return fulmar::fail(fulmar::ErrorCode::kGeneric,
            "a record is not an open order: " + std::string(sbe::to_string(record.error().fault)));
    }
    const Order order{.id = record->get<"order">(),
        .price = record->get<"price">(),
        .quantity = record->get<"quantity">(),
        .account = record->get<"account">(),
        .gateway = record->get<"gateway">(),
        .instrument = record->get<"instrument">(),
        .side = record->get<"side">(),
        .expires = record->get<"expires">() != 0};
    const bool is_newest = by_age_.newest == kNoSlot || orders_[by_age_.newest].id < order.id;
    if (!is_newest || orders_.is_full() || order.instrument >= books_.size()) {
        return fulmar::fail(fulmar::ErrorCode::kGeneric, "order " + std::to_string(order.id) +
                                                             " cannot follow the " +
                                                             std::to_string(orders_.size()) + " before it");
    }
    add(order);
    return fulmar::Done{};
}

std::uint64_t Engine::state_hash() const {
    StateHash hash;
    for (Slot slot = by_age_.oldest; slot != kNoSlot; slot = orders_[slot].of_all.newer) {
        const Order& order = orders_[slot];
        hash.add(order.id).add(order.price).add(std::uint64_t{order.quantity} << 32 | order.account);
        hash.add(terms_of(order));
    }
    return hash.value();
}

}  // namespace exchange
