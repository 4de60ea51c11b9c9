/// Decides when a thread polls again, spins, announces its sleep, and blocks.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/backoff.h"
#include "base/owning_process.h"
#include "fulmar/waiter.h"
#include "port/clock.h"
#include "port/wakeups.h"
#include "wake/wake_flag.h"
#include "wake/watched.h"

namespace fulmar {

class Waker::Core {
  public:
    wake::WakeFlag flag;
    std::unique_ptr<port::Blocker> blocker;
};

class Waiter::Core {
  public:
    /// The longest sleep while work may come unannounced. The kernel may add its timer slack of 50 us.
    static constexpr Duration kLookInterval = microseconds(900);
    /// After so many rounds with work and no announcement, writers need not heed this thread.
    static constexpr std::uint32_t kBusyRounds = 256;

    /// Without wakeups it never sleeps. Both outlive it.
    Core(port::Clock& clock, port::Wakeups* wakeups);
    ~Core();
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    void watch(std::unique_ptr<wake::Watched> watched);
    void watch(int descriptor);
    void forget(int descriptor);
    /// Drops the clients and drivers. The descriptor and the wakers stay.
    void forget_watched();

    void idle(int work, Instant deadline);
    [[nodiscard]] bool may_block(int work, Instant deadline);
    /// The sleep that may_block() allowed is over. Its next call would find that out too.
    void end_delegated_sleep();
    [[nodiscard]] int descriptor() { return shared_ != nullptr ? shared_->blocker->descriptor() : -1; }
    [[nodiscard]] Waker waker() const { return Waker(shared_); }
    [[nodiscard]] Instant now() const { return clock_.now(); }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    [[nodiscard]] bool is_inherited() const { return owner_.is_ancestor(); }

  private:
    /// Spinning pays when the answer comes sooner than a sleep and a wake-up take. Each failure makes the
    /// next attempt rarer.
    class Spin {
      public:
        void on_work();
        /// True: poll again.
        [[nodiscard]] bool goes_on(Instant now);
        /// The thread that would answer may need this core, if the answer has not come at once.
        [[nodiscard]] bool should_yield(Instant now) const;
        void on_woken(Duration slept);

      private:
        Instant until_ = Instant::never();  ///< never: not spinning
        bool is_due_ = false;               ///< work was done, and the last sleep suggests a spin
        bool is_promising_ = false;
        std::uint32_t skips_ = 0;
        std::uint32_t penalty_ = 1;
    };

    /// A yield to a thread that never sleeps loses a whole time slice, where a wake-up would take the core
    /// back at once. Long yields therefore stop the yielding, for pauses that double.
    class Yields {
      public:
        [[nodiscard]] bool are_allowed(Instant now) const { return now >= paused_until_; }
        void on_yield(Instant begin, Instant end);

      private:
        Instant paused_until_;
        base::Backoff pause_{milliseconds(4), seconds(1)};
    };

    /// True: the thread has paused for a moment, and polls again before it announces a sleep.
    [[nodiscard]] bool lingers(Instant now);
    /// True: nap_ is planned and the flag says asleep. end_sleep() must follow.
    [[nodiscard]] bool prepare(int work, Instant deadline);
    void on_work();
    [[nodiscard]] bool plan(Instant now, Instant deadline);
    void end_sleep(bool is_woken);
    void withdraw(std::span<const port::Readable> seen);

    port::Clock& clock_;
    std::shared_ptr<Waker::Core> shared_;  ///< null: it never sleeps
    std::vector<std::unique_ptr<wake::Watched>> watched_;
    std::vector<int> descriptors_;
    wake::Nap nap_;
    Instant slept_at_;
    Spin spin_;
    Yields yielding_;
    base::Backoff look_;
    base::OwningProcess owner_;
    Counts counts_;
    std::uint32_t busy_rounds_ = 0;
    std::uint32_t yields_ = 0;
    bool is_announced_ = false;
    bool is_delegated_ = false;  ///< another event loop does the sleeping
    bool ends_with_look_ = false;
};

}  // namespace fulmar
