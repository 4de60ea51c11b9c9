#include "reports.h"

#include <array>

#include "fulmar/sbe/encoder.h"

namespace exchange {
namespace {

/// Room for a message of fixed length, into which it always fits.
template <class M>
using Buffer = std::array<std::byte, sbe::encoded_length<M>>;

}  // namespace

void report_rejected(fulmar::Turn& turn, RejectReason reason) {
    Buffer<Rejected> buffer;
    sbe::Encoder<Rejected> rejected(buffer);
    rejected.set<"reason">(reason);
    turn.reply(*rejected.finish());
}

void report_accepted(fulmar::Turn& turn, const Order& order) {
    Buffer<Accepted> buffer;
    sbe::Encoder<Accepted> accepted(buffer);
    accepted.set<"order">(order.id);
    turn.send(order.gateway, *accepted.finish());
}

void report_executed(fulmar::Turn& turn, const Order& order, const Fill& fill) {
    Buffer<Executed> buffer;
    sbe::Encoder<Executed> executed(buffer);
    executed.set<"order">(order.id)
        .set<"price">(fill.price)
        .set<"quantity">(fill.quantity)
        .set<"left">(order.quantity);
    turn.send(order.gateway, *executed.finish());
}

void report_cancelled(fulmar::Turn& turn, const Order& order, CancelReason reason) {
    Buffer<Cancelled> buffer;
    sbe::Encoder<Cancelled> cancelled(buffer);
    cancelled.set<"order">(order.id).set<"quantity">(order.quantity).set<"reason">(reason);
    turn.send(order.gateway, *cancelled.finish());
}

void publish_trade(fulmar::Turn& turn, const Order& taker, const Order& maker, const Fill& fill) {
    const bool taker_buys = taker.side == Side::kBuy;
    Buffer<Trade> buffer;
    sbe::Encoder<Trade> trade(buffer);
    trade.set<"price">(fill.price)
        .set<"quantity">(fill.quantity)
        .set<"buyer">(taker_buys ? taker.account : maker.account)
        .set<"seller">(taker_buys ? maker.account : taker.account)
        .set<"instrument">(maker.instrument);
    turn.publish(*trade.finish());
}

void publish_change(fulmar::Turn& turn, const Order& order, std::uint64_t quantity, std::uint32_t traded) {
    Buffer<BookChange> buffer;
    sbe::Encoder<BookChange> change(buffer);
    change.set<"price">(order.price)
        .set<"quantity">(quantity)
        .set<"traded">(traded)
        .set<"instrument">(order.instrument)
        .set<"side">(order.side);
    turn.publish(*change.finish());
}

void publish_position(
    fulmar::Turn& turn, std::uint32_t account, std::uint16_t instrument, std::int64_t position) {
    Buffer<Position> buffer;
    sbe::Encoder<Position> message(buffer);
    message.set<"position">(position).set<"account">(account).set<"instrument">(instrument);
    turn.publish(*message.finish());
}

}  // namespace exchange
