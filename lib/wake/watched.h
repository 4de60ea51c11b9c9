/// What a waiter asks of a client or a driver that its thread serves.
/// threads: the waiter's.
#pragma once

#include <span>
#include <vector>

#include "fulmar/time.h"
#include "port/wakeups.h"

namespace fulmar::wake {

/// The next sleep of a thread.
struct Nap {
    Instant until = Instant::never();
    /// Work may come that wakes nobody, so the thread looks at least once a millisecond.
    bool must_look = false;
    std::vector<port::Readable> descriptors;

    void end_by(Instant deadline) { until = earlier(until, deadline); }
    /// -1 stands for a source without a descriptor.
    void end_on(int descriptor) {
        if (descriptor >= 0) {
            descriptors.push_back({descriptor});
        } else {
            must_look = true;
        }
    }
};

class Watched {
  public:
    virtual ~Watched() = default;

    /// The thread polls once more, and then sleeps. Writers must ring from now on.
    virtual void announce() = 0;
    /// That poll found nothing. Adds what ends the sleep.
    virtual void plan(Instant now, Nap& nap) = 0;
    /// The thread is awake. `seen` is the outcome of its sleep, and empty if it has not slept.
    virtual void withdraw(std::span<const port::Readable> seen) = 0;
    /// The thread has been busy for long. Writers may ignore it until its next announcement.
    virtual void show_busy() = 0;
};

[[nodiscard]] inline bool is_ready(std::span<const port::Readable> seen, int descriptor) {
    for (const port::Readable& each : seen) {
        if (each.descriptor == descriptor) {
            return each.is_ready;
        }
    }
    return false;
}

}  // namespace fulmar::wake
