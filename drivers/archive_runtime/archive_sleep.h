/// How the threads of an archive sleep and wake each other, with `idle = "wake"`.
///
/// A thread is woken by the driver's client, by its storage, and by another of these threads that has done
/// work, because that may have sent it a command or moved a recording's position.
/// threads: each index belongs to one thread.
#pragma once

#include <cstddef>
#include <deque>

#include "base/looks.h"
#include "fulmar/waiter.h"

namespace fulmar::drivers {

class ArchiveSleep {
  public:
    explicit ArchiveSleep(std::size_t threads) : threads_(threads) {}

    /// Call it before the threads start. A waiter joins its client when it first announces a sleep, and a
    /// polled client has no lock for that.
    void watch(Client& client) {
        for (Thread& thread : threads_) {
            thread.waiter.watch(client);
            thread.waiter.idle(0);
            thread.waiter.idle(1);
        }
    }
    /// With one thread, every index means that one.
    [[nodiscard]] Waiter& waiter(std::size_t index) { return threads_[index % threads_.size()].waiter; }

    /// Follows each round of a thread. `due` is for news that wakes nobody.
    void idle(std::size_t index, Instant now, int work, Instant due) {
        Thread& own = threads_[index];
        for (Thread& other : threads_) {
            if (work > 0 && &other != &own) {
                other.waker.wake();
            }
        }
        own.looks.on_round(now, work);
        own.waiter.idle(work, earlier(due, own.looks.next()));
    }

  private:
    struct Thread {
        Waiter waiter;
        Waker waker = waiter.waker();
        base::DoublingLooks looks;
    };

    std::deque<Thread> threads_;
};

}  // namespace fulmar::drivers
