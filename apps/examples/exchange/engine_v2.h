/// The engine's second version. It has a risk check in front, publishes the positions that it checks, and has
/// them in its snapshots too. Positions count from the last switch to this version.
/// threads: one.
#pragma once

#include <memory>
#include <optional>

#include "engine.h"
#include "risk_check.h"

namespace exchange {

class EngineV2 final : public fulmar::Application {
  public:
    static constexpr std::uint32_t kVersion = 2;
    static constexpr std::int64_t kPositionLimit = 10'000;

    /// With `oldest` 1 it can act as both versions, and switches in place. With 2 it needs a hand-over.
    explicit EngineV2(std::uint32_t oldest) : oldest_(oldest) { on_version(kVersion); }

    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return oldest_; }
    void on_version(std::uint32_t version) override {
        checked_.reset();
        active_ = engine_.get();
        if (version == kVersion) {
            active_ = &checked_.emplace(
                fulmar::Pipeline::Stages{std::make_shared<RiskCheck>(kPositionLimit, true)}, engine_);
        }
    }
    /// Version 1 knows only the orders.
    [[nodiscard]] fulmar::Result<bool> take_older_snapshot(
        std::uint32_t, fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) override {
        writer.write({});  // There may be none.
        return engine_->take_snapshot(writer, bytes_wanted);
    }

    void on_message(const fulmar::Sequenced& message, fulmar::Turn& turn) override {
        active_->on_message(message, turn);
    }
    void on_timer(std::uint64_t timer, fulmar::Turn& turn) override { active_->on_timer(timer, turn); }
    void on_source(
        const fulmar::SequencerSource& source, fulmar::SourceEvent event, fulmar::Turn& turn) override {
        active_->on_source(source, event, turn);
    }
    [[nodiscard]] bool take_snapshot(fulmar::SnapshotWriter& writer, std::size_t bytes_wanted) override {
        return active_->take_snapshot(writer, bytes_wanted);
    }
    [[nodiscard]] fulmar::Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t version) override {
        return active_->load_snapshot(record, version);
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return active_->state_hash(); }
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override {
        return active_->running_hash();
    }

  private:
    const std::uint32_t oldest_;
    const std::shared_ptr<Engine> engine_ = std::make_shared<Engine>();
    std::optional<fulmar::Pipeline> checked_;
    fulmar::Application* active_ = nullptr;
};

}  // namespace exchange
