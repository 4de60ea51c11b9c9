/// Lets a polling loop sleep until it has work. This is the idle strategy for a thread without a core of its
/// own.
///
///     Waiter waiter(client);
///     while (is_running) {
///         waiter.idle(subscription.poll(handler, 10));
///     }
///
/// threads: one Waiter for each thread. Several waiters may watch one client if that client has a thread of
/// its own.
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

    /// A default-constructed Waker does nothing.
    Waker() = default;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Waker(std::shared_ptr<Core> core) : core_(std::move(core)) {}

    /// Ends the waiter's current or next sleep. It makes a system call only if the waiter sleeps.
    /// threads: any, also a signal handler.
    void wake() const;

  private:
    std::shared_ptr<Core> core_;
};

/// Puts a polling thread to sleep until it has work, as fulmar/waiter.h describes.
class Waiter {
  public:
    class Core;

    /// The longest time that a waiter sleeps. Some changes wake no thread, such as a counter's new value.
    /// This limit ensures that the loop still notices them.
    static constexpr Duration kSleepMax = milliseconds(100);

    /// Counts the waiter's sleeps. Each field counts those that were ended in one way.
    struct Counts {
        std::uint64_t woken = 0;      ///< by a doorbell, a descriptor or a Waker
        std::uint64_t timed_out = 0;  ///< by a deadline
        std::uint64_t looks = 0;      ///< by the periodic check for writers that ring no doorbell
    };

    /// Creates a waiter that watches nothing yet.  (drivers/client_runtime)
    Waiter();
    /// Creates a waiter that watches `client`. It never sleeps if the client runs where threads cannot block,
    /// such as in a simulation.
    explicit Waiter(Client& client);
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Waiter(std::unique_ptr<Core> core);
    ~Waiter();
    /// Takes over what the other watches.
    Waiter(Waiter&& other) noexcept;
    /// Replaces this waiter by the other.
    Waiter& operator=(Waiter&& other) noexcept;

    /// Makes the waiter wake when any image of the client gets a frame or ends, when the driver sends an
    /// event, and when a back-pressured publication gets room. If the client has no thread of its own, the
    /// loop must poll it.
    void watch(Client& client);
    /// Watches a driver that the loop itself polls (an inline one). The waiter then wakes for the
    /// driver's packets, commands, offers and timers. A driver with threads of its own needs no watching.
    void watch(MediaDriver& driver);
    /// Wakes the loop while `descriptor` is readable. The loop must read it, and forget() it before closing.
    void watch(int descriptor);
    /// Stops watching a descriptor.
    void forget(int descriptor);

    /// Ends a round of the loop. `work_count` is the amount of work that the round did. After a round without
    /// work, the waiter announces to writers that it will sleep. After a second such round it sleeps, at most
    /// until `deadline`. Each round must therefore poll everything that the thread waits for.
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

    /// Returns a descriptor for a program's own event loop, which is readable when the thread should poll
    /// again. The loop must not read from it. Returns -1 if the process has run out of descriptors.
    [[nodiscard]] int descriptor();
    /// Replaces idle() in a program's own event loop. If it returns true, the loop may block until
    /// descriptor() is readable, and needs no timeout. Otherwise the loop must poll again without blocking.
    [[nodiscard]] bool may_block(int work_count, Instant deadline = Instant::never());

    /// Returns an object with which other threads wake this waiter.
    [[nodiscard]] Waker waker() const;
    /// The clock of the deadlines, which is also that of Client::now().
    [[nodiscard]] Instant now() const;
    /// How the sleeps so far have ended.
    [[nodiscard]] Counts counts() const;

    /// Internal: for Fulmar's own libraries; programs should not use it.
    [[nodiscard]] Core& core() const { return *core_; }

  private:
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar
