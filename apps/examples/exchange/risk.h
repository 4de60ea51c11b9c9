/// Risk: an observer of the order that keeps each account's position in each instrument, and warns when one
/// goes beyond a limit.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "fulmar/application.h"
#include "fulmar/running_hash.h"
#include "messages.h"

namespace exchange {

class Risk final : public fulmar::Application {
  public:
    using Warn = std::function<void(const std::string&)>;

    /// limit: how much an account may own or owe of an instrument.
    Risk(std::int64_t limit, Warn warn) : limit_(limit), warn_(std::move(warn)) {}

    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override;
    /// Says who is beyond the limit now; what was so in the past is no news.
    void on_live(std::uint64_t index) override;
    [[nodiscard]] bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) override;
    [[nodiscard]] fulmar::Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t version) override;
    [[nodiscard]] std::uint64_t state_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override { return hash_.value(); }

    /// Moves two positions if the message is a trade.
    void book(std::span<const std::byte> message);
    /// Negative: the account has sold more than it bought.
    [[nodiscard]] std::int64_t position(std::uint32_t account, std::uint16_t instrument) const;

  private:
    using Holder = std::pair<std::uint32_t, std::uint16_t>;  // account, instrument

    void move(Holder holder, std::int64_t quantity);
    /// Returns the new position.
    std::int64_t add(Holder holder, std::int64_t quantity);
    [[nodiscard]] bool is_beyond(std::int64_t position) const {
        return position > limit_ || position < -limit_;
    }
    void warn(Holder holder, std::int64_t position) const;

    const std::int64_t limit_;
    const Warn warn_;
    std::map<Holder, std::int64_t> positions_;
    fulmar::RunningHash hash_;  // of the positions
    bool is_live_ = false;
};

}  // namespace exchange
