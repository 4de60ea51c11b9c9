/// An application that follows the rules of Chain, except where a bug strikes. threads: one.
#pragma once

#include <cstring>
#include <functional>
#include <optional>
#include <utility>

#include "fulmar/application.h"
#include "tests/sim/bugs/bugs_model.h"

namespace fulmar::sim {

class ChainEngine final : public Application {
  public:
    using Callback = sequencer::Callback;
    /// It may throw, or never return. The arguments are those of Bugs::Call.
    using Risk =
        std::function<std::optional<Harm>(Callback callback, std::int64_t event, std::uint32_t version)>;
    struct State {
        Tally tally;
        std::uint64_t link = 0;
        std::uint64_t gateway = 0;
        std::uint64_t drift = 0;  ///< It is 0 in a sound state.
    };

    /// noise: it differs from process to process, as a wall clock does.
    ChainEngine(sequencer::VersionRange versions, std::uint64_t noise, Risk risk)
        : oldest_(versions.oldest), version_(versions.newest), noise_(noise), risk_(std::move(risk)) {}

    [[nodiscard]] const State& state() const { return state_; }
    [[nodiscard]] std::uint64_t last_weight() const { return last_weight_; }
    void drift() { state_.drift = noise_; }
    [[nodiscard]] std::int64_t hashes() const { return hashes_; }
    void set_hash_interval(std::optional<std::uint64_t> interval) { hash_interval_ = interval; }
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override { return hash_interval_; }

    /// A handler fails when it has changed the state already.
    void on_message(const Sequenced& message, Turn& turn) override {
        take(message, turn, false);
        const std::optional<Harm> harm = risk_(Callback::kMessage, message.time_ns, version_);
        const std::uint64_t shown = harm == Harm::kShowsDrift ? state_.drift : 0;
        turn.reply(bytes_of(Chain::Output{state_.link, harm == Harm::kAnswersOtherwise ? noise_ : shown}));
        for (std::uint64_t more = harm == Harm::kAnswersMore ? noise_ % 3 : 0; more > 0; --more) {
            turn.reply(bytes_of(Chain::Output{0, noise_}));
        }
    }
    void on_skipped(const Sequenced& message, Turn& turn) override {
        take(message, turn, true);
        turn.reply(bytes_of(Chain::Output{state_.link}));
    }
    /// This one has even written its output by then.
    void on_timer(std::uint64_t timer, Turn& turn) override {
        state_.link = Chain::next(state_.link, timer, turn.version(), false);
        turn.send(static_cast<SourceId>(state_.gateway), bytes_of(Chain::Output{state_.link}));
        risk_(Callback::kTimer, static_cast<std::int64_t>(timer), version_);
    }
    void on_source(const SequencerSource& /*source*/, SourceEvent /*event*/, Turn& turn) override {
        risk_(Callback::kSource, turn.time_ns(), version_);
    }
    void on_live(std::uint64_t /*index*/) override { risk_(Callback::kLive, 0, version_); }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return oldest_; }
    void on_version(std::uint32_t version) override {
        version_ = version;
        risk_(Callback::kVersion, 0, version_);
    }

    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        State written = state_;
        if (risk_(Callback::kTakeSnapshot, 0, version_) == Harm::kForgets) {
            written.tally.sum = 0;
        }
        writer.write(bytes_of(written));
        return true;
    }
    /// It has no bugs, because nothing could find them.
    [[nodiscard]] Result<bool> take_older_snapshot(
        std::uint32_t /*version*/, SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(state_));
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t /*version*/) override {
        if (record.size() != sizeof state_) {
            return fail(ErrorCode::kGeneric, "a record has another length");
        }
        std::memcpy(&state_, record.data(), sizeof state_);
        risk_(Callback::kLoadSnapshot, static_cast<std::int64_t>(state_.tally.last), version_);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override {
        ++hashes_;
        return base::digest(bytes_of(state_));
    }

  private:
    void take(const Sequenced& input, Turn& turn, bool is_skipped) {
        const std::uint64_t weight = last_weight_ = Tally::weight(input);
        Tally& tally = state_.tally;
        tally.first = tally.first == 0 ? input.index : tally.first;
        tally.last = input.index;
        tally.sum += weight;
        state_.link = Chain::next(state_.link, weight, turn.version(), is_skipped);
        state_.gateway = input.from;
        if (const auto deadline = Chain::deadline(weight, input.time_ns)) {
            turn.schedule(static_cast<std::uint64_t>(*deadline), *deadline);
        }
    }

    const std::uint32_t oldest_;
    std::uint32_t version_;
    const std::uint64_t noise_;
    const Risk risk_;
    State state_;
    std::uint64_t last_weight_ = 0;
    std::optional<std::uint64_t> hash_interval_;
    mutable std::int64_t hashes_ = 0;
};

}  // namespace fulmar::sim
