/// The one order of a topic (lib/decisions/0165). A turn lasts while the recorder takes blocks of one run.
/// The checksum of each block names its turn, so the order is as durable as the messages.
///
/// The upper half of a turn's number is the newest run when it began, and the lower half counts. So numbers
/// rise across restarts, and no turn of a run lies before first_turn() of it.
/// threads: as each member says.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>

namespace fulmar::archive {

/// Each turn is later than any time in milliseconds, by which runs without turns are merged.
[[nodiscard]] constexpr std::int64_t first_turn(std::int64_t run) {
    return (std::int64_t{1} << 62) + (std::clamp<std::int64_t>(run, 0, (1 << 30) - 1) << 32);
}
/// A checksum has a run's turn in 56 bits, as its distance from this. That is at least 2^32.
[[nodiscard]] constexpr std::int64_t turn_origin(std::int64_t run) {
    return first_turn(run) - (std::int64_t{1} << 32);
}

class TopicTurns {
  public:
    /// The conductor calls it before the run takes a block.
    void on_run(std::int64_t run) { floor_.store(first_turn(run)); }

    /// The recorder calls it before it writes a block. Returns the turn as the checksum has it.
    [[nodiscard]] std::int64_t take(std::int64_t run) {
        const std::int64_t floor = floor_.load();
        if (run != holder_ || turn() < floor) {
            holder_ = run;
            turn_.store(std::max(turn() + 1, floor));
        }
        return turn() - turn_origin(run);
    }
    /// The recorder calls it after a run's recorded position has moved.
    void on_commit() { commits_.fetch_add(1); }

    [[nodiscard]] std::int64_t turn() const { return turn_.load(); }
    [[nodiscard]] std::int64_t commits() const { return commits_.load(); }
    /// Returns whether the run has used up half of its numbers, so that a new one has to continue it.
    [[nodiscard]] bool is_used_up(std::int64_t run) const {
        const std::int64_t distance = std::max(turn(), floor_.load()) - turn_origin(run);
        return distance >> 55 != 0 || (distance >> 31 & 1) != 0;
    }

  private:
    std::atomic<std::int64_t> floor_{0};
    std::atomic<std::int64_t> turn_{0};
    std::atomic<std::int64_t> commits_{0};
    std::int64_t holder_ = -1;
};

/// Holds a reader's replays back when the turn that it knows is over. Until then that reader can pass on
/// whatever arrives, and needs no answer for it. The conductor sets the gate, and the replayer looks at it.
class TurnGate {
  public:
    explicit TurnGate(std::shared_ptr<const TopicTurns> turns) : turns_(std::move(turns)) {}

    /// The gate stays open if that turn is over already, unless the reader relies on it.
    void set(std::int64_t seen_turn, bool is_relied_on) {
        last_.store(seen_turn);
        if (!is_relied_on && is_shut()) {
            last_.store(INT64_MAX);
        }
    }
    /// Ask after reading the position up to which to send.
    [[nodiscard]] bool is_shut() const {
        const std::int64_t turn = turns_->turn();
        return turn > last_.load();
    }

  private:
    const std::shared_ptr<const TopicTurns> turns_;
    std::atomic<std::int64_t> last_{INT64_MAX};
};

}  // namespace fulmar::archive
