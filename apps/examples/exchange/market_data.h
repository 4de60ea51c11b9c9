/// Market data: an observer of the order that tells the public what stands in the books.
///
/// It learns the books from the whole order or a snapshot, in silence. Once it is live, a subscriber gets
/// them whole, and then each change.
/// threads: one.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "fulmar/application.h"
#include "fulmar/running_hash.h"
#include "fulmar/sbe/decoder.h"
#include "messages.h"

namespace exchange {

/// Where orders stand in the books.
struct PricePoint {
    std::uint16_t instrument = 0;
    Side side = Side::kBuy;
    std::int64_t price = 0;
    auto operator<=>(const PricePoint&) const = default;
};

class MarketData final : public fulmar::Application {
  public:
    /// Sends a BookChange; index: of the newest message behind it.
    using Publish = std::function<void(std::span<const std::byte> change, std::uint64_t index)>;

    explicit MarketData(Publish publish) : publish_(std::move(publish)) {}

    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override;
    void on_live(std::uint64_t index) override;
    [[nodiscard]] bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) override;
    [[nodiscard]] fulmar::Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t version) override;
    [[nodiscard]] std::uint64_t state_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override { return hash_.value(); }

    /// Whether somebody listens. Who begins to do so gets the books.
    void set_subscribed(bool is_subscribed);

  private:
    void apply(const sbe::Decoder<BookChange>& change);

    const Publish publish_;
    std::map<PricePoint, std::uint64_t> quantities_;
    fulmar::RunningHash hash_;  // of the quantities
    std::uint64_t index_ = 0;
    bool is_live_ = false;
    bool is_subscribed_ = false;
};

}  // namespace exchange
