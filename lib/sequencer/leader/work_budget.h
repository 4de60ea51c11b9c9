/// Says how many of the gateways' messages may wait for one application: about `queue_time` of its work
/// beyond one round trip (lib/decisions/0146).
///
/// Each handled message is a measurement. If n messages were pending when it was taken, and it took the time
/// t, then the application handles at least n in each t. The time of the commit does not count as waiting, so
/// slow disks do not shrink the budget.
/// threads: one owner. It allocates only when more batches are pending than ever before.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "fulmar/time.h"

namespace fulmar::sequencer {

class WorkBudget {
  public:
    /// The first and smallest budget. One message is handled while the next one travels.
    static constexpr std::int64_t kMin = 2;
    /// The budget grows at once up to here if the application is quick enough. Beyond it, it only doubles
    /// what is used, since later messages may cost far more.
    static constexpr std::int64_t kUnusedMax = 64;
    /// An application that has work, and handles nothing for so long, no longer counts as overloaded.
    static constexpr Duration kStuckAfter = seconds(30);

    explicit WorkBudget(Duration queue_time) : queue_time_(queue_time) { batches_.reserve(16 * kUnusedMax); }

    /// units: messages
    [[nodiscard]] std::int64_t size() const { return size_; }
    [[nodiscard]] std::int64_t room() const { return size_ - pending_; }
    /// The most messages for one entry of the log, because a replica answers only after a whole entry.
    [[nodiscard]] std::int64_t entry_max() const { return entry_max_; }
    /// How long a message takes from the leader to its answer. It leaves out what a pause of the application
    /// adds.
    [[nodiscard]] Duration wait() const { return wait_; }
    [[nodiscard]] Instant handled_at() const { return handled_at_; }
    /// Whether messages have waited for long without any progress. Waiting gateways then let their timeouts
    /// run.
    [[nodiscard]] bool is_stuck(Instant now) const {
        return pending_ > 0 && now - std::max(handled_at_, batches_[first_].taken_at) > kStuckAfter;
    }

    /// `count` messages were appended, and the last one has this index.
    void on_taken(std::uint64_t index, std::int64_t count, Instant now) {
        batches_.push_back({.last = index, .left = count, .ahead = pending_, .taken_at = now});
        pending_ += count;
    }
    void on_commit(std::uint64_t index, Instant now) {
        for (; uncommitted_ < batches_.size() && batches_[uncommitted_].last <= index; ++uncommitted_) {
            batches_[uncommitted_].committed_at = now;
        }
    }
    void on_handled(std::uint64_t index, Instant now);
    /// Halves a budget that was not needed for a second.
    void age(Instant now);

  private:
    struct Pending {
        std::uint64_t last = 0;
        std::int64_t left = 0;   ///< its messages that are not handled
        std::int64_t ahead = 0;  ///< what was pending before those when it was taken
        Instant taken_at;
        Instant committed_at = Instant::never();
    };

    void measure(const Pending& batch, Instant now);

    Duration queue_time_;
    std::vector<Pending> batches_;
    std::size_t first_ = 0;        ///< The batches before it are handled.
    std::size_t uncommitted_ = 0;  ///< It is not before first_.
    std::int64_t pending_ = 0;
    std::int64_t size_ = kMin;
    std::int64_t needed_ = 0;  ///< the largest size that a measurement has called for since age()
    std::int64_t entry_max_ = kMin;
    Duration round_trip_;  ///< from the commit to the replica and back, without a queue
    Duration wait_;
    Instant handled_at_;
    Instant age_at_;
};

}  // namespace fulmar::sequencer
