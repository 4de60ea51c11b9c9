/// The matching engine: an application of the sequencer whose whole state is its open orders.
///
/// Every replica of it handles the same messages in the same order, and so has the same books and says the
/// same. None of them knows which of them the others hear.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/running_hash.h"
#include "fulmar/sbe/decoder.h"
#include "open_orders.h"
#include "order_book.h"

namespace exchange {

class Engine final : public fulmar::Application {
  public:
    static constexpr std::uint32_t kOrdersMax = 1'000'000;

    /// orders_max: that can be open at once. It must be the same for all replicas, as further ones are
    /// rejected.
    explicit Engine(std::uint32_t orders_max = kOrdersMax);

    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override;
    void on_timer(std::uint64_t order, fulmar::Turn& turn) override;
    void on_source(
        const fulmar::SequencerSource& source, fulmar::SourceEvent event, fulmar::Turn& turn) override;

    [[nodiscard]] bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) override;
    [[nodiscard]] fulmar::Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t version) override;
    [[nodiscard]] std::uint64_t state_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override { return hash_.value(); }

    [[nodiscard]] const OrderBook& book(std::uint16_t instrument) const { return books_[instrument]; }
    [[nodiscard]] std::uint32_t open_orders() const { return orders_.size(); }

  private:
    void handle(const fulmar::Sequenced& message, const sbe::Decoder<NewOrder>& request, fulmar::Turn& turn);
    void handle(
        const fulmar::Sequenced& message, const sbe::Decoder<CancelOrder>& request, fulmar::Turn& turn);

    void match(Order& taker, fulmar::Turn& turn);
    void cancel(Slot slot, CancelReason reason, fulmar::Turn& turn);
    /// Both return the quantity that stands at the order's price then.
    std::uint64_t add(const Order& order);
    std::uint64_t remove(Slot slot, fulmar::Turn& turn);

    OpenOrders orders_;
    OrderList<&Order::of_all> by_age_;
    std::vector<OrderList<&Order::of_gateway>> by_gateway_;  // by its source id
    std::vector<OrderBook> books_;                           // by instrument
    Slot saved_ = kNoSlot;                                   // the last order in the snapshot being taken
    fulmar::RunningHash hash_;                               // of the open orders, whose ids give their ranks
};

}  // namespace exchange
