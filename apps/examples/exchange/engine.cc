#include "engine.h"

#include <optional>

#include "fulmar/sbe/dispatch.h"
#include "reports.h"

namespace exchange {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;

/// Nothing: it is a good order.
std::optional<RejectReason> fault_of(const sbe::Decoder<NewOrder>& request) {
    if (request.get<"instrument">() >= kInstruments.size()) {
        return RejectReason::kInstrument;
    }
    if (request.get<"side">() != Side::kBuy && request.get<"side">() != Side::kSell) {
        return RejectReason::kSide;
    }
    if (request.get<"price">() < 1 || request.get<"price">() > kPriceMax) {
        return RejectReason::kPrice;
    }
    if (request.get<"quantity">() < 1 || request.get<"quantity">() > kQuantityMax) {
        return RejectReason::kQuantity;
    }
    return std::nullopt;
}

}  // namespace

Engine::Engine(std::uint32_t orders_max) : orders_(orders_max) {
    books_.reserve(kInstruments.size());
    for (std::size_t i = 0; i < kInstruments.size(); ++i) {
        books_.emplace_back(orders_);
    }
}

void Engine::on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) {
    if (message.is_refused) {
        return;  // an answer of this engine's that the sequencer did not take
    }
    const sbe::Error error =
        sbe::dispatch<Requests>(message.bytes, [&](const auto& request) { handle(message, request, turn); });
    switch (error.fault) {
        case sbe::Fault::kNone:
        // Other applications may use the same sequencer: their messages are not for an exchange.
        case sbe::Fault::kHeaderPastEnd:
        case sbe::Fault::kWrongSchema:
        case sbe::Fault::kWrongTemplate: return;
        default: return report_rejected(turn, RejectReason::kMalformed);
    }
}

void Engine::handle(
    const fulmar::Sequenced& message, const sbe::Decoder<NewOrder>& request, fulmar::Turn& turn) {
    if (const auto fault = fault_of(request)) {
        return report_rejected(turn, *fault);
    }
    if (orders_.is_full()) {
        return report_rejected(turn, RejectReason::kTooManyOrders);
    }
    const std::int64_t lifetime_ms = request.get<"lifetimeMs">();
    Order order{.id = message.index,
        .price = request.get<"price">(),
        .quantity = request.get<"quantity">(),
        .account = request.get<"account">(),
        .gateway = message.from,
        .instrument = request.get<"instrument">(),
        .side = request.get<"side">(),
        .expires = lifetime_ms != 0};
    report_accepted(turn, order);
    match(order, turn);
    if (order.quantity == 0) {
        return;
    }
    publish_change(turn, order, add(order));
    if (order.expires) {
        turn.schedule(order.id, turn.time_ns() + lifetime_ms * kNsPerMs);
    }
}

void Engine::handle(
    const fulmar::Sequenced& message, const sbe::Decoder<CancelOrder>& request, fulmar::Turn& turn) {
    const Slot slot = orders_.find(request.get<"order">());
    if (slot == kNoSlot || orders_[slot].gateway != message.from) {
        return report_rejected(turn, RejectReason::kUnknownOrder);
    }
    cancel(slot, CancelReason::kRequested, turn);
}

void Engine::on_timer(std::uint64_t order, fulmar::Turn& turn) {
    if (const Slot slot = orders_.find(order); slot != kNoSlot) {
        cancel(slot, CancelReason::kExpired, turn);
    }
}

void Engine::on_source(const fulmar::SequencerSource& source, fulmar::SourceEvent event, fulmar::Turn& turn) {
    // A gateway that comes again has lost its connection as well, if nobody noticed before.
    if (event == fulmar::SourceEvent::kOpened || source.id >= by_gateway_.size()) {
        return;
    }
    while (by_gateway_[source.id].oldest != kNoSlot) {
        cancel(by_gateway_[source.id].oldest, CancelReason::kDisconnected, turn);
    }
}

void Engine::match(Order& taker, fulmar::Turn& turn) {
    while (const auto fill = books_[taker.instrument].match(taker)) {
        const Order& maker = orders_[fill->maker];
        hash_.remove(maker.id, maker.price, maker.account, terms_of(maker), maker.quantity + fill->quantity);
        hash_.add(maker.id, maker.price, maker.account, terms_of(maker), maker.quantity);
        report_executed(turn, taker, *fill);
        report_executed(turn, maker, *fill);
        publish_trade(turn, taker, maker, *fill);
        publish_change(turn, maker, fill->left_at_price, fill->quantity);
        if (maker.quantity == 0) {
            remove(fill->maker, turn);
        }
    }
}

void Engine::cancel(Slot slot, CancelReason reason, fulmar::Turn& turn) {
    const Order order = orders_[slot];
    report_cancelled(turn, order, reason);
    publish_change(turn, order, remove(slot, turn));
}

std::uint64_t Engine::add(const Order& order) {
    const Slot slot = orders_.add(order);
    if (order.gateway >= by_gateway_.size()) {
        by_gateway_.resize(order.gateway + std::size_t{1});
    }
    by_gateway_[order.gateway].append(orders_, slot);
    by_age_.append(orders_, slot);
    hash_.add(order.id, order.price, order.account, terms_of(order), order.quantity);
    return books_[order.instrument].add(slot);
}

std::uint64_t Engine::remove(Slot slot, fulmar::Turn& turn) {
    const Order& order = orders_[slot];
    if (order.expires) {
        turn.cancel(order.id);
    }
    const std::uint64_t left = books_[order.instrument].remove(slot);
    by_gateway_[order.gateway].remove(orders_, slot);
    by_age_.remove(orders_, slot);
    hash_.remove(order.id, order.price, order.account, terms_of(order), order.quantity);
    orders_.remove(slot);
    return left;
}

}  // namespace exchange
