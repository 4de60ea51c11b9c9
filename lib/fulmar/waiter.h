/// Lets a polling loop sleep until it has work. This is the idle strategy for a thread without a core of its
/// own.
///
///     Waiter waiter(client);
///     while (is_running) {
///         waiter.idle(subscription.poll(handler, 10));
///     }
///
/// threads: one Waiter for each thread. Several may watch one client if it has a thread of its own.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "fulmar/time.h"

namespace fulmar {

class Client;
class MediaDriver;

/// Wakes a Waiter. It may be copied, and may outlive its waiter.
class Waker {
  public:
    class Core;

    /// Wakes nobody.
    Waker() = default;
    explicit Waker(std::shared_ptr<Core> core) : core_(std::move(core)) {}

    /// Ends the waiter's current or next sleep. It makes a system call only if the waiter sleeps.
    /// threads: any, also a signal handler.
    void wake() const;

  private:
    std::shared_ptr<Core> core_;
};

class Waiter {
  public:
    class Core;

    /// No sleep is longer, so a loop notices within this time what wakes nobody, such as a counter's value.
    static constexpr Duration kSleepMax = milliseconds(100);

    /// How the sleeps have ended.
    struct Counts {
        std::uint64_t woken = 0;      ///< by a bell, a descriptor or a Waker
        std::uint64_t timed_out = 0;  ///< by a deadline
        std::uint64_t looks = 0;      ///< by the look for writers that ring no bell
    };

    /// Watches nothing yet.  (drivers/client_runtime)
    Waiter();
    /// Watches this client. On ports that cannot block, such as a simulation's, it never sleeps.
    explicit Waiter(Client& client);
    explicit Waiter(std::unique_ptr<Core> core);
    ~Waiter();
    Waiter(Waiter&& other) noexcept;
    Waiter& operator=(Waiter&& other) noexcept;

    /// Wakes for frames and the end of any image of the client, for the driver's events, and when a
    /// publication that was at its limit gets room. The loop must poll a client that has no thread of its
    /// own.
    void watch(Client& client);
    /// Wakes for packets, commands, offers and timers of an inline driver, which the loop must poll. A driver
    /// with threads of its own needs no watching.
    void watch(MediaDriver& driver);
    /// Wakes while a descriptor is readable. The loop must read it. Call forget() before closing it.
    void watch(int descriptor);
    void forget(int descriptor);

    /// Ends a round of the loop, which did `work_count` things. After a round without work, the waiter tells
    /// writers that it will sleep. After a second one it sleeps, at most until `deadline`. Each round must
    /// therefore look at everything that the thread waits for.
    void idle(int work_count, Instant deadline = Instant::never());

    /// Calls poll() until it returns more than 0 or the deadline has passed. Returns its last result.
    template <class Poll>
    auto wait_until(Instant deadline, Poll&& poll) {
        for (;;) {
            const auto work = poll();
            if (work > 0 || now() >= deadline) {
                idle(1);
                return work;
            }
            idle(0, deadline);
        }
    }

    /// For a program's own event loop: readable when the thread should poll again. The loop never reads it.
    /// Returns -1 if the process has run out of descriptors.
    [[nodiscard]] int descriptor();
    /// Takes the place of idle() in such a loop. True: the loop may block until descriptor() is readable, and
    /// needs no timeout. False: it must poll again without blocking.
    [[nodiscard]] bool may_block(int work_count, Instant deadline = Instant::never());

    [[nodiscard]] Waker waker() const;
    /// The clock of the deadlines, which is also that of Client::now().
    [[nodiscard]] Instant now() const;
    [[nodiscard]] Counts counts() const;

    /// Internal: for Fulmar's own libraries; programs should not use it.
    [[nodiscard]] Core& core() const { return *core_; }

  private:
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar
