/// What the engine says about what it does: each function writes one message into the order.
/// threads: the engine's.
#pragma once

#include <cstdint>

#include "fulmar/application.h"
#include "open_orders.h"
#include "order_book.h"

namespace exchange {

/// To the gateway whose message is being handled.
void report_rejected(fulmar::Turn& turn, RejectReason reason);

/// To the order's gateway.
void report_accepted(fulmar::Turn& turn, const Order& order);
void report_executed(fulmar::Turn& turn, const Order& order, const Fill& fill);
void report_cancelled(fulmar::Turn& turn, const Order& order, CancelReason reason);

/// To everybody. quantity: what stands at the order's price now.
void publish_trade(fulmar::Turn& turn, const Order& taker, const Order& maker, const Fill& fill);
void publish_change(fulmar::Turn& turn, const Order& order, std::uint64_t quantity, std::uint32_t traded = 0);
void publish_position(
    fulmar::Turn& turn, std::uint32_t account, std::uint16_t instrument, std::int64_t position);

}  // namespace exchange
