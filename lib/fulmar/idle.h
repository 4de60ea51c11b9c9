/// What a polling loop does when a round found no work. Pick by how dear a core is against a microsecond.
/// threads: one owner each.
#pragma once

#include <cstdint>
#include <sched.h>
#include <time.h>

#include "base/backoff.h"
#include "fulmar/time.h"

namespace fulmar {

inline void cpu_relax() {
#if defined(__x86_64__) || defined(__i386__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    asm volatile("yield");
#endif
}

/// Lowest latency; for a core of one's own.
struct BusySpinIdle {
    void idle(int work_count) {
        if (work_count <= 0) {
            cpu_relax();
        }
    }
};

/// Lets others run, comes back at once.
struct YieldIdle {
    void idle(int work_count) {
        if (work_count <= 0) {
            (void)::sched_yield();
        }
    }
};

/// Spins, then yields, then parks for doubling times: a fair default for shared machines.
class BackoffIdle {
  public:
    BackoffIdle() = default;
    BackoffIdle(Duration park_min, Duration park_max) : park_(park_min, park_max) {}

    void idle(int work_count) {
        if (work_count > 0) {
            rounds_ = 0;
            park_.reset();
            return;
        }
        ++rounds_;
        if (rounds_ <= kSpins) {
            cpu_relax();
        } else if (rounds_ <= kSpins + kYields) {
            (void)::sched_yield();
        } else {
            rounds_ = kSpins + kYields;  // stay in this branch without counting up for ever
            const Duration park = park_.next();
            const timespec pause{park.ns / 1'000'000'000, park.ns % 1'000'000'000};
            (void)::nanosleep(&pause, nullptr);
        }
    }

  private:
    static constexpr std::uint32_t kSpins = 20;
    static constexpr std::uint32_t kYields = 50;

    base::Backoff park_{microseconds(1), milliseconds(1)};
    std::uint32_t rounds_ = 0;
};

}  // namespace fulmar
