/// Virtual time. The world has one line of time; each node reads it through a clock of its own, with its own
/// origin and its own drift, as the monotonic clocks of real machines have. Their wall clocks are set now and
/// then, by up to a day forward or back, unless the world keeps them true.
/// threads: one.
#pragma once

#include <cstdint>

#include "base/prng.h"
#include "fulmar/time.h"
#include "port/clock.h"

namespace fulmar::sim {

/// The world's time; only the scheduler moves it.
struct WorldTime {
    Instant now;
};

class SimClock final : public port::Clock {
  public:
    /// drift_ppm: how much faster than the world this clock runs, in millionths.  seed: when its wall clock
    /// is set, and by how much; `times_set` counts that.
    SimClock(const WorldTime& world, Duration origin, std::int64_t drift_ppm, std::uint64_t seed,
        std::uint64_t& times_set)
        : world_(world), origin_(origin), drift_ppm_(drift_ppm), draws_(seed, 31), times_set_(times_set) {}

    [[nodiscard]] Instant now() override { return at(busy_until()); }
    /// The machine works for so long. Its clock runs ahead until the world has caught up.
    void spend(Duration time) { busy_until_ = busy_until() + time; }
    [[nodiscard]] Instant busy_until() const { return world_.now < busy_until_ ? busy_until_ : world_.now; }
    [[nodiscard]] std::int64_t epoch_ms() override {
        if (is_true_) {
            return epoch_ns() / 1'000'000;
        }
        if (world_.now >= next_setting_) {
            next_setting_ = world_.now + milliseconds(draws_.between(20, 1'000));
            set_by_ms_ = draws_.chance(0.2) ? 0 : draws_.between(-kDayMs, kDayMs);
            ++times_set_;
        }
        return kEpochStartMs + set_by_ms_ + (now().ns - origin_.ns) / 1'000'000;
    }
    [[nodiscard]] std::int64_t epoch_ns() override {
        return is_true_ ? true_epoch_ns(world_) : epoch_ms() * 1'000'000;
    }
    /// From now on the wall clock shows the true time, as one that PTP keeps.
    void keep_true() { is_true_ = true; }
    [[nodiscard]] static std::int64_t true_epoch_ns(const WorldTime& world) {
        return kEpochStartMs * 1'000'000 + world.now.ns;
    }
    [[nodiscard]] Instant at(Instant world) const {
        return Instant{origin_.ns + world.ns + world.ns / 1'000'000 * drift_ppm_};
    }

  private:
    static constexpr std::int64_t kEpochStartMs = 1'700'000'000'000;
    static constexpr std::int64_t kDayMs = 24 * 3600 * 1000;

    const WorldTime& world_;
    Duration origin_;
    Instant busy_until_{};
    std::int64_t drift_ppm_;
    base::Prng draws_;
    Instant next_setting_{milliseconds(50).ns};
    std::int64_t set_by_ms_ = 0;
    bool is_true_ = false;
    std::uint64_t& times_set_;
};

}  // namespace fulmar::sim
