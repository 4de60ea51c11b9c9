/// What an exchange's programs say to each other, as C++ types (`fulmar/sbe`). All of it goes through the
/// sequencer, and so has an index. An order's name is the index of the message that brought it.
///
///     gateway → everybody       NewOrder, CancelOrder
///     engine  → that gateway    Accepted or Rejected, then Executed and Cancelled
///     engine  → everybody       Trade, BookChange
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "fulmar/sbe/value.h"

namespace exchange {

namespace sbe = fulmar::sbe;

struct Schema : sbe::Schema<"fulmar.example.exchange", 92, 1, sbe::Description<"Exchange example">> {};

/// What is traded. Messages name an instrument by its place here.
inline constexpr std::array<std::string_view, 4> kInstruments{"FULM", "GULL", "SKUA", "TERN"};
inline constexpr std::int64_t kPriceMax = 100'000'000;
inline constexpr std::uint32_t kQuantityMax = 1'000'000;

// ---- types

struct Price : sbe::Type<"Price", std::int64_t, sbe::Description<"In hundredths">> {};

enum class Side : std::uint8_t { kBuy = 1, kSell = 2 };
struct SideType : sbe::Enum<"Side", Side, sbe::Value<"Buy", Side::kBuy>, sbe::Value<"Sell", Side::kSell>> {};

enum class RejectReason : std::uint8_t {
    kMalformed = 1,
    kInstrument = 2,
    kSide = 3,
    kPrice = 4,
    kQuantity = 5,
    kTooManyOrders = 6,
    kUnknownOrder = 7,
    kPositionLimit = 8,
};
struct RejectReasonType
    : sbe::Enum<"RejectReason", RejectReason, sbe::Value<"Malformed", RejectReason::kMalformed>,
          sbe::Value<"Instrument", RejectReason::kInstrument>, sbe::Value<"Side", RejectReason::kSide>,
          sbe::Value<"Price", RejectReason::kPrice>, sbe::Value<"Quantity", RejectReason::kQuantity>,
          sbe::Value<"TooManyOrders", RejectReason::kTooManyOrders>,
          sbe::Value<"UnknownOrder", RejectReason::kUnknownOrder>,
          sbe::Value<"PositionLimit", RejectReason::kPositionLimit>> {};

enum class CancelReason : std::uint8_t { kRequested = 1, kExpired = 2, kDisconnected = 3 };
struct CancelReasonType
    : sbe::Enum<"CancelReason", CancelReason, sbe::Value<"Requested", CancelReason::kRequested>,
          sbe::Value<"Expired", CancelReason::kExpired>,
          sbe::Value<"Disconnected", CancelReason::kDisconnected>> {};

// ---- messages; a line a member, as in the schema
// clang-format off

/// gateway → everybody. An order stays until it is executed or cancelled, its time is over, or its gateway's
/// connection ends.
struct NewOrder : sbe::Message<Schema, "NewOrder", 1,
    sbe::Field<"price", 1, Price>,
    sbe::Field<"quantity", 2, std::uint32_t>,
    sbe::Field<"account", 3, std::uint32_t>,
    sbe::Field<"lifetimeMs", 4, std::uint32_t, sbe::Description<"0: no limit">>,
    sbe::Field<"instrument", 5, std::uint16_t>,
    sbe::Field<"side", 6, SideType>> {};

/// gateway → everybody
struct CancelOrder : sbe::Message<Schema, "CancelOrder", 2,
    sbe::Field<"order", 7, std::uint64_t>> {};

/// engine → the order's gateway. The order is in the book, or is about to be executed.
struct Accepted : sbe::Message<Schema, "Accepted", 3,
    sbe::Field<"order", 7, std::uint64_t>> {};

/// engine → the gateway that asked for it
struct Rejected : sbe::Message<Schema, "Rejected", 4,
    sbe::Field<"reason", 8, RejectReasonType>> {};

/// engine → the order's gateway
struct Executed : sbe::Message<Schema, "Executed", 5,
    sbe::Field<"order", 7, std::uint64_t>,
    sbe::Field<"price", 1, Price>,
    sbe::Field<"quantity", 2, std::uint32_t>,
    sbe::Field<"left", 9, std::uint32_t, sbe::Description<"Of the order, still open">>> {};

/// engine → the order's gateway
struct Cancelled : sbe::Message<Schema, "Cancelled", 6,
    sbe::Field<"order", 7, std::uint64_t>,
    sbe::Field<"quantity", 2, std::uint32_t>,
    sbe::Field<"reason", 15, CancelReasonType>> {};

/// engine → everybody, for those who need to know whose trade it was
struct Trade : sbe::Message<Schema, "Trade", 7,
    sbe::Field<"price", 1, Price>,
    sbe::Field<"quantity", 2, std::uint32_t>,
    sbe::Field<"buyer", 10, std::uint32_t, sbe::Description<"Account">>,
    sbe::Field<"seller", 11, std::uint32_t, sbe::Description<"Account">>,
    sbe::Field<"instrument", 5, std::uint16_t>> {};

/// engine → everybody, and from market_data to the public: what stands in a book at a price from now on
struct BookChange : sbe::Message<Schema, "BookChange", 8,
    sbe::Field<"price", 1, Price>,
    sbe::Field<"quantity", 2, std::uint64_t, sbe::Description<"0: nothing stands at this price">>,
    sbe::Field<"traded", 12, std::uint32_t, sbe::Description<"0: orders came or were cancelled">>,
    sbe::Field<"instrument", 5, std::uint16_t>,
    sbe::Field<"side", 6, SideType>> {};

/// A record of the engine's snapshots
struct OpenOrder : sbe::Message<Schema, "OpenOrder", 20,
    sbe::Field<"order", 7, std::uint64_t>,
    sbe::Field<"price", 1, Price>,
    sbe::Field<"quantity", 2, std::uint32_t>,
    sbe::Field<"account", 3, std::uint32_t>,
    sbe::Field<"gateway", 13, std::uint16_t>,
    sbe::Field<"instrument", 5, std::uint16_t>,
    sbe::Field<"side", 6, SideType>,
    sbe::Field<"expires", 14, std::uint8_t>> {};

/// A record of risk's snapshots. The engine's second version also publishes it.
struct Position : sbe::Message<Schema, "Position", 21,
    sbe::Field<"position", 16, std::int64_t>,
    sbe::Field<"account", 3, std::uint32_t>,
    sbe::Field<"instrument", 5, std::uint16_t>> {};

// clang-format on

using Requests = sbe::Messages<NewOrder, CancelOrder>;
/// What the engine tells a gateway.
using Reports = sbe::Messages<Accepted, Rejected, Executed, Cancelled>;
/// All of them, to export and to dispatch on.
using Messages = sbe::Messages<NewOrder, CancelOrder, Accepted, Rejected, Executed, Cancelled, Trade,
    BookChange, OpenOrder, Position>;

}  // namespace exchange
