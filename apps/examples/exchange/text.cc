#include "text.h"

#include <fmt/format.h>

#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/dispatch.h"
#include "messages.h"

namespace exchange {
namespace {

std::string_view name_of(std::uint16_t instrument) {
    return instrument < kInstruments.size() ? kInstruments[instrument] : "?";
}
std::string_view name_of(Side side) {
    return side == Side::kBuy ? "buy" : "sell";
}
std::string name_of(RejectReason reason) {
    switch (reason) {
        case RejectReason::kMalformed: return "the message cannot be read";
        case RejectReason::kInstrument: return "there is no such instrument";
        case RejectReason::kSide: return "an order is to buy or to sell";
        case RejectReason::kPrice: return "a price is 0.01 to " + price_text(kPriceMax);
        case RejectReason::kQuantity: return fmt::format("a quantity is 1 to {}", kQuantityMax);
        case RejectReason::kTooManyOrders: return "too many orders are open; try again later";
        case RejectReason::kUnknownOrder: return "this gateway has no such order open";
        case RejectReason::kPositionLimit: return "the account would exceed its position limit";
    }
    return "for a reason that this program does not know";
}
std::string_view name_of(CancelReason reason) {
    switch (reason) {
        case CancelReason::kRequested: return "as requested";
        case CancelReason::kExpired: return "its time is over";
        case CancelReason::kDisconnected: return "its gateway was disconnected";
    }
    return "for a reason that this program does not know";
}

std::string text(const sbe::Decoder<NewOrder>& order) {
    return fmt::format("{} {} {} {}", name_of(order.get<"side">()), order.get<"quantity">(),
        name_of(order.get<"instrument">()), price_text(order.get<"price">()));
}
std::string text(const sbe::Decoder<CancelOrder>& cancel) {
    return fmt::format("cancel {}", cancel.get<"order">());
}
std::string text(const sbe::Decoder<Accepted>& accepted) {
    return fmt::format("order {} accepted", accepted.get<"order">());
}
std::string text(const sbe::Decoder<Rejected>& rejected) {
    return "rejected: " + name_of(rejected.get<"reason">());
}
std::string text(const sbe::Decoder<Executed>& executed) {
    return fmt::format("order {} executed: {} at {}, {} left", executed.get<"order">(),
        executed.get<"quantity">(), price_text(executed.get<"price">()), executed.get<"left">());
}
std::string text(const sbe::Decoder<Cancelled>& cancelled) {
    return fmt::format("order {} cancelled with {} left: {}", cancelled.get<"order">(),
        cancelled.get<"quantity">(), name_of(cancelled.get<"reason">()));
}
std::string text(const sbe::Decoder<Trade>& trade) {
    return fmt::format("account {} buys {} {} at {} from account {}", trade.get<"buyer">(),
        trade.get<"quantity">(), name_of(trade.get<"instrument">()), price_text(trade.get<"price">()),
        trade.get<"seller">());
}
std::string text(const sbe::Decoder<BookChange>& change) {
    return fmt::format("{} {} at {}: {}, {} traded", name_of(change.get<"instrument">()),
        name_of(change.get<"side">()), price_text(change.get<"price">()), change.get<"quantity">(),
        change.get<"traded">());
}
std::string text(const sbe::Decoder<OpenOrder>& order) {
    return fmt::format("order {} open with {} left", order.get<"order">(), order.get<"quantity">());
}
std::string text(const sbe::Decoder<Position>& position) {
    return fmt::format("account {} has {} {}", position.get<"account">(), position.get<"position">(),
        name_of(position.get<"instrument">()));
}

}  // namespace

std::string price_text(std::int64_t price) {
    return fmt::format("{}.{:02}", price / 100, price % 100);
}

std::string text_of(std::span<const std::byte> message) {
    std::string words;
    const sbe::Error error =
        sbe::dispatch<Messages>(message, [&](const auto& decoded) { words = text(decoded); });
    return error ? std::string() : words;
}

}  // namespace exchange
