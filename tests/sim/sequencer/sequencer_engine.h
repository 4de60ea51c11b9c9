/// An application of a simulated sequencer: it answers each input once, publishes and sets timers now and
/// then, and tells the oracle what it was told and where that has brought it.
/// threads: one.
#pragma once

#include <array>
#include <cstring>
#include <deque>
#include <functional>
#include <stdexcept>
#include <string>

#include "base/digest.h"
#include "fulmar/application.h"
#include "tests/sim/sequencer/sequencer_oracle.h"

namespace fulmar::sim {

class SequencerEngine final : public Application {
  public:
    /// differs_from: what it answers from this index on is one byte longer; 0: nothing is.
    SequencerEngine(
        std::string who, std::uint64_t differs_from, std::uint32_t oldest, SequencerOracle& oracle)
        : who_(std::move(who)), differs_from_(differs_from), oldest_(oldest), oracle_(oracle) {}

    /// From now on the oracle hears of an index only through confirm().
    void be_eager(std::function<void()> on_snapshot) { on_snapshot_ = std::move(on_snapshot); }
    /// The replica takes the order up to this index for committed.
    void confirm(std::uint64_t index) {
        for (; !untold_.empty() && untold_.front().first <= index; untold_.pop_front()) {
            untold_.front().second();
        }
    }

    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return oldest_; }
    [[nodiscard]] Result<bool> take_older_snapshot(
        std::uint32_t /*version*/, SnapshotWriter& writer, std::size_t bytes_wanted) override {
        return take_snapshot(writer, bytes_wanted);
    }
    void on_skipped(const Sequenced& message, Turn& turn) override {
        state_.skipped = static_cast<std::uint32_t>(message.index);
        mix(state_.skipped);
        on_message(message, turn);
    }
    void on_message(const Sequenced& message, Turn& turn) override {
        if (const std::uint64_t from = oracle_.options().poison_from;
            from != 0 && message.index >= from && state_.skipped == 0 && !message.is_refused) {
            tell(message.index, [this, index = message.index] { oracle_.versions().on_throw(index); });
            throw std::runtime_error("poison");
        }
        tell(message.index, [this, copy = message,
                                bytes = std::vector(message.bytes.begin(), message.bytes.end())]() mutable {
            copy.bytes = bytes;
            oracle_.on_message(who_, copy);
        });
        mix(message.index);
        mix(base::digest(message.bytes));
        if (message.is_refused) {
            return;
        }
        answer(message.index, turn);
        if (state_.hash % 8 < turn.version()) {
            turn.publish(bytes_of(output(turn, false)));
        }
        if (state_.hash % 16 < 3) {
            constexpr std::uint64_t kLongestNs = 20'000'000;
            turn.schedule(
                state_.hash >> 8 & 7, turn.time_ns() + static_cast<std::int64_t>(state_.hash % kLongestNs));
        } else if (state_.hash % 16 == 3) {
            turn.cancel(state_.hash >> 8 & 7);
        }
        tell(message.index,
            [this, index = message.index, hash = state_.hash] { oracle_.on_state(who_, index, hash); });
    }
    void on_timer(std::uint64_t timer, Turn& turn) override {
        ++state_.timers;
        mix(timer);
        mix(static_cast<std::uint64_t>(turn.time_ns()));
        turn.publish(bytes_of(output(turn, false)));
    }
    void on_source(const SequencerSource& source, SourceEvent event, Turn& /*turn*/) override {
        mix(source.id);
        mix(static_cast<std::uint64_t>(event));
    }

    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        if (on_snapshot_) {
            on_snapshot_();
        }
        writer.write(std::as_bytes(std::span(&state_, 1)));
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> record, std::uint32_t /*version*/) override {
        if (record.size() != sizeof state_) {
            return fail(ErrorCode::kGeneric, "a record has another length");
        }
        std::memcpy(&state_, record.data(), sizeof state_);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return state_.hash; }
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override {
        const bool has_one =
            base::digest(std::as_bytes(std::span(who_))) % 4 < oracle_.options().running_hashes;
        return has_one ? std::optional(~state_.hash) : std::nullopt;
    }
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override {
        return oracle_.options().running_hashes > 0 ? std::optional(1024U) : std::nullopt;
    }
    [[nodiscard]] std::uint64_t timers() const { return state_.timers; }

  private:
    struct State {
        std::uint64_t hash = 0;
        std::uint32_t timers = 0;
        std::uint32_t skipped = 0;  // its index
    };

    [[nodiscard]] State output(const Turn& turn, bool is_of_skip) const {
        return {
            state_.hash << 16 | (is_of_skip ? 0x100U : 0U) | turn.version(), state_.timers, state_.skipped};
    }

    void answer(std::uint64_t index, Turn& turn) const {
        std::array<std::byte, sizeof state_ + 1> bytes{};
        const State told = output(turn, index == state_.skipped);
        std::memcpy(bytes.data(), &told, sizeof told);
        const bool differs = differs_from_ != 0 && index >= differs_from_;
        turn.reply(std::span(bytes).first(sizeof state_ + (differs ? 1 : 0)));
    }
    template <class Call>
    void tell(std::uint64_t index, Call call) {
        on_snapshot_ ? void(untold_.emplace_back(index, std::move(call))) : call();
    }
    void mix(std::uint64_t value) { state_.hash = base::digest(value, state_.hash); }

    const std::string who_;
    const std::uint64_t differs_from_;
    const std::uint32_t oldest_;
    SequencerOracle& oracle_;
    State state_;
    std::function<void()> on_snapshot_;  // only an eager one has it
    std::deque<std::pair<std::uint64_t, std::function<void()>>> untold_;
};

}  // namespace fulmar::sim
