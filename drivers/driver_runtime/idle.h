/// What an agent's thread does when a cycle found no work, chosen by configuration.
/// threads: one owner.
#pragma once

#include <ctime>

#include "base/backoff.h"
#include "config/settings.h"
#include "fulmar/idle.h"
#include "fulmar/waiter.h"

namespace fulmar::drivers {

/// Yields, then parks for doubling times. No spinning first: a cycle over sockets takes microseconds, and on
/// cores that are shared with the very clients it serves each of them would be theirs.
class SharedCoreBackoff {
  public:
    explicit SharedCoreBackoff(Duration park_max = milliseconds(1)) : park_(kParkMin, park_max) {}

    void idle(int work) {
        if (work > 0) {
            rounds_ = 0;
            park_.reset();
        } else if (rounds_ < kYields) {
            ++rounds_;
            (void)::sched_yield();
        } else {
            const timespec pause{0, static_cast<long>(park_.next().ns)};
            (void)::nanosleep(&pause, nullptr);
        }
    }

    /// The next cycle without work is slept through.
    [[nodiscard]] bool is_parking() const { return rounds_ == kYields; }

  private:
    static constexpr int kYields = 100;
    static constexpr Duration kParkMin = microseconds(1);

    int rounds_ = 0;
    base::Backoff park_;
};

class Idle {
  public:
    /// `park_max`: of the backoff; how long a thread may be late.
    explicit Idle(config::IdleStrategy strategy, Duration park_max = milliseconds(1))
        : strategy_(strategy), backoff_(park_max) {}

    /// The strategy `wake` sleeps in `waiter`, at most until `deadline`. The others ignore both.
    void idle(int work, Waiter& waiter, Instant deadline = Instant::never()) {
        if (strategy_ == config::IdleStrategy::kWake || strategy_ == config::IdleStrategy::kAuto) {
            waiter.idle(work, deadline);
        } else {
            idle(work);
        }
    }

    /// Without a waiter, `wake` backs off.
    void idle(int work) {
        switch (strategy_) {
            case config::IdleStrategy::kNoOp: break;
            case config::IdleStrategy::kSpin: spin_.idle(work); break;
            case config::IdleStrategy::kYield: yield_.idle(work); break;
            case config::IdleStrategy::kAuto:
            case config::IdleStrategy::kWake:
            case config::IdleStrategy::kBackoff: backoff_.idle(work); break;
            case config::IdleStrategy::kSleep:
                if (work == 0) {
                    const timespec pause{0, kSleepNs};
                    (void)::nanosleep(&pause, nullptr);
                }
                break;
        }
    }

    /// The next cycle without work is slept through.
    [[nodiscard]] bool is_parking() const {
        return strategy_ == config::IdleStrategy::kSleep || backoff_.is_parking();
    }

  private:
    static constexpr long kSleepNs = 1'000'000;

    config::IdleStrategy strategy_;
    BusySpinIdle spin_;
    YieldIdle yield_;
    SharedCoreBackoff backoff_;
};

}  // namespace fulmar::drivers
