#include "order_flow.h"

#include <algorithm>

namespace exchange {

std::span<const std::byte> OrderFlow::next() {
    if (accepted_ > 0 && random_.chance(0.3)) {
        return cancel(recent_[random_.below(std::min<std::uint64_t>(accepted_, recent_.size()))]);
    }
    sbe::Encoder<NewOrder> order(buffer_);
    order.set<"price">(between(990, 1010))
        .set<"quantity">(between(1, 100))
        .set<"account">(between(1, 9))
        .set<"lifetimeMs">(random_.chance(0.2) ? between(1, 1000) : 0)
        .set<"instrument">(static_cast<std::uint16_t>(random_.below(kInstruments.size())))
        .set<"side">(random_.chance(0.5) ? Side::kBuy : Side::kSell);
    return *order.finish();
}

std::span<const std::byte> OrderFlow::next_resting() {
    const bool buys = random_.chance(0.5);
    sbe::Encoder<NewOrder> order(buffer_);
    order.set<"price">(buys ? between(900, 989) : between(1011, 1100))
        .set<"quantity">(between(1, 100))
        .set<"account">(between(1, 9))
        .set<"lifetimeMs">(0)
        .set<"instrument">(static_cast<std::uint16_t>(random_.below(kInstruments.size())))
        .set<"side">(buys ? Side::kBuy : Side::kSell);
    return *order.finish();
}

std::span<const std::byte> OrderFlow::cancel(std::uint64_t order) {
    sbe::Encoder<CancelOrder> request(buffer_);
    request.set<"order">(order);
    return *request.finish();
}

}  // namespace exchange
