/// A stage before the engine. It rejects an order that would take its account's position beyond a limit if
/// it were executed in full. It learns the positions from the engine's trades, and ignores open orders.
/// threads: one.
#pragma once

#include <cstdint>

#include "fulmar/pipeline.h"
#include "risk.h"

namespace exchange {

class RiskCheck final : public fulmar::Stage {
  public:
    /// limit: how much an account may own or owe of an instrument. It must be the same for all replicas.
    /// publishes: whether it publishes the position against which it checks an order, unless that is 0.
    explicit RiskCheck(std::int64_t limit, bool publishes = false) : limit_(limit), publishes_(publishes) {}

    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override;
    void on_written(fulmar::SourceId, std::span<const std::byte> bytes) override { positions_.book(bytes); }

    [[nodiscard]] bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) override {
        return positions_.take_snapshot(writer, bytes_wanted);
    }
    [[nodiscard]] fulmar::Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t version) override {
        return positions_.load_snapshot(record, version);
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return positions_.state_hash(); }
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override {
        return positions_.running_hash();
    }

  private:
    const std::int64_t limit_;
    const bool publishes_;
    Risk positions_{limit_, {}};  // It never becomes live, so it warns nobody.
};

}  // namespace exchange
