/// How a thread of the same process ends a waiter's sleep. The flag stays set until the waiter has seen it.
/// threads: one sleeper; any may raise it.
#pragma once

#include <atomic>
#include <cstdint>

namespace fulmar::wake {

template <template <class> class Atom>
class BasicWakeFlag {
  public:
    /// True: the sleeper blocks or is about to, and the caller must interrupt it.
    [[nodiscard]] bool raise() {
        // SYNC(wake_flag.state): release; pairs with the acquire in wake_up().
        return state_.exchange(kRaised, std::memory_order_release) == kAsleep;
    }
    /// False: the flag is raised, and the sleeper must not block. Call wake_up() in either case.
    [[nodiscard]] bool lie_down() {
        std::uint32_t awake = kAwake;
        // relaxed: wake_up() follows before the sleeper looks for work.
        return state_.compare_exchange_strong(
            awake, kAsleep, std::memory_order_relaxed, std::memory_order_relaxed);
    }
    void wake_up() {
        // SYNC(wake_flag.state): acquire; pairs with the release in raise().
        (void)state_.exchange(kAwake, std::memory_order_acquire);
    }

  private:
    static constexpr std::uint32_t kAwake = 0;
    static constexpr std::uint32_t kAsleep = 1;
    static constexpr std::uint32_t kRaised = 2;

    Atom<std::uint32_t> state_{kAwake};
};

using WakeFlag = BasicWakeFlag<std::atomic>;

}  // namespace fulmar::wake
