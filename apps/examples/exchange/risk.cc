#include "risk.h"

#include <array>

#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "state_hash.h"

namespace exchange {

void Risk::on_message(const fulmar::Sequenced& message, fulmar::Turn&) {
    book(message.bytes);
}

void Risk::book(std::span<const std::byte> message) {
    if (const auto trade = sbe::Decoder<Trade>::decode(message)) {
        const std::int64_t quantity = trade->get<"quantity">();
        move({trade->get<"buyer">(), trade->get<"instrument">()}, quantity);
        move({trade->get<"seller">(), trade->get<"instrument">()}, -quantity);
    }
}

void Risk::on_live(std::uint64_t) {
    is_live_ = true;
    for (const auto& [holder, position] : positions_) {
        if (is_beyond(position)) {
            warn(holder, position);
        }
    }
}

void Risk::move(Holder holder, std::int64_t quantity) {
    const std::int64_t position = add(holder, quantity);
    if (is_live_ && !is_beyond(position - quantity) && is_beyond(position)) {
        warn(holder, position);
    }
}

std::int64_t Risk::add(Holder holder, std::int64_t quantity) {
    const auto [entry, is_new] = positions_.try_emplace(holder);
    std::int64_t& position = entry->second;
    if (!is_new) {
        hash_.remove(holder.first, holder.second, position);
    }
    position += quantity;
    hash_.add(holder.first, holder.second, position);
    return position;
}

void Risk::warn(Holder holder, std::int64_t position) const {
    const auto [account, instrument] = holder;
    warn_("account " + std::to_string(account) + " has " + std::to_string(position) + " " +
          std::string(instrument < kInstruments.size() ? kInstruments[instrument] : "?") + ", its limit is " +
          std::to_string(limit_));
}

std::int64_t Risk::position(std::uint32_t account, std::uint16_t instrument) const {
    const auto found = positions_.find({account, instrument});
    return found == positions_.end() ? 0 : found->second;
}

bool Risk::take_snapshot(fulmar::SnapshotWriter& writer, std::size_t) {
    for (const auto& [holder, quantity] : positions_) {
        std::array<std::byte, sbe::encoded_length<Position>> buffer;
        sbe::Encoder<Position> record(buffer);
        record.set<"position">(quantity).set<"account">(holder.first).set<"instrument">(holder.second);
        writer.write(*record.finish());
    }
    return true;
}

fulmar::Status Risk::load_snapshot(std::span<const std::byte> bytes, std::uint32_t) {
    const auto record = sbe::Decoder<Position>::decode(bytes);
    if (!record) {
        return fulmar::fail(fulmar::ErrorCode::kGeneric,
            "a record is not a position: " + std::string(sbe::to_string(record.error().fault)));
    }
    add({record->get<"account">(), record->get<"instrument">()}, record->get<"position">());
    return fulmar::Done{};
}

std::uint64_t Risk::state_hash() const {
    StateHash hash;
    for (const auto& [holder, position] : positions_) {
        hash.add(std::uint64_t{holder.first}).add(std::uint64_t{holder.second}).add(position);
    }
    return hash.value();
}

}  // namespace exchange
