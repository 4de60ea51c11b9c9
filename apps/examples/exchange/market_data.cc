#include "market_data.h"

#include <array>
#include <string>

#include "fulmar/sbe/encoder.h"
#include "state_hash.h"

namespace exchange {
namespace {

using ChangeBytes = std::array<std::byte, sbe::encoded_length<BookChange>>;

/// What stands at a price, as if it had just come there.
ChangeBytes bytes_of(const PricePoint& point, std::uint64_t quantity) {
    ChangeBytes bytes;
    sbe::Encoder<BookChange> change(bytes);
    change.set<"price">(point.price)
        .set<"quantity">(quantity)
        .set<"instrument">(point.instrument)
        .set<"side">(point.side);
    (void)change.finish().value();
    return bytes;
}

}  // namespace

void MarketData::on_message(const fulmar::Sequenced& message, fulmar::Turn&) {
    index_ = message.index;
    const auto change = sbe::Decoder<BookChange>::decode(message.bytes);
    if (!change) {
        return;
    }
    apply(*change);
    if (is_subscribed_) {
        publish_(message.bytes, index_);
    }
}

void MarketData::on_live(std::uint64_t index) {
    index_ = index;
    is_live_ = true;
}

void MarketData::set_subscribed(bool is_subscribed) {
    const bool was_subscribed = std::exchange(is_subscribed_, is_live_ && is_subscribed);
    if (is_subscribed_ && !was_subscribed) {
        for (const auto& [point, quantity] : quantities_) {
            publish_(bytes_of(point, quantity), index_);
        }
    }
}

void MarketData::apply(const sbe::Decoder<BookChange>& change) {
    const PricePoint point{change.get<"instrument">(), change.get<"side">(), change.get<"price">()};
    const auto level = quantities_.try_emplace(point).first;
    if (level->second != 0) {
        hash_.remove(point.instrument, point.side, point.price, level->second);
    }
    level->second = change.get<"quantity">();
    if (level->second != 0) {
        hash_.add(point.instrument, point.side, point.price, level->second);
    } else {
        quantities_.erase(level);
    }
}

bool MarketData::take_snapshot(fulmar::SnapshotWriter& writer, std::size_t) {
    for (const auto& [point, quantity] : quantities_) {
        writer.write(bytes_of(point, quantity));
    }
    return true;
}

fulmar::Status MarketData::load_snapshot(std::span<const std::byte> record, std::uint32_t) {
    const auto change = sbe::Decoder<BookChange>::decode(record);
    if (!change) {
        return fulmar::fail(fulmar::ErrorCode::kGeneric,
            "a record is not a price level: " + std::string(sbe::to_string(change.error().fault)));
    }
    apply(*change);
    return fulmar::Done{};
}

std::uint64_t MarketData::state_hash() const {
    StateHash hash;
    for (const auto& [point, quantity] : quantities_) {
        hash.add(std::uint64_t{point.instrument}).add(static_cast<std::uint64_t>(point.side));
        hash.add(point.price).add(quantity);
    }
    return hash.value();
}

}  // namespace exchange
