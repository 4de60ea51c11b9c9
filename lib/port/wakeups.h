/// How threads block, and how threads and processes wake each other.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar::port {

/// A descriptor that ends a sleep while it is readable.
struct Readable {
    int descriptor = -1;
    bool is_ready = false;
};

/// Where one thread blocks. threads: one owner, except for interrupt().
class Blocker {
  public:
    virtual ~Blocker() = default;

    /// Blocks until a descriptor is readable, interrupt() is called, or the time is over, and sets is_ready.
    /// False: the time was over.
    virtual bool block(std::span<Readable> descriptors, Duration timeout) = 0;
    /// Ends the current or the next block(). threads: any, also a signal handler.
    virtual void interrupt() = 0;
    /// Lets other threads run.
    virtual void yield() = 0;

    /// A descriptor for another event loop; -1 if the system gives none.
    [[nodiscard]] virtual int descriptor() = 0;
    /// Makes descriptor() readable when block() would return. False: it cannot.
    [[nodiscard]] virtual bool delegate(std::span<const Readable> descriptors, Duration timeout) = 0;
    /// A descriptor that may have been delegated is about to be closed.
    virtual void forget(int descriptor) = 0;
};

/// The reading end of a seat's pipe. The seat is taken while this lives, and no longer than its process.
class Pipe {
  public:
    virtual ~Pipe() = default;
    [[nodiscard]] virtual int descriptor() const = 0;
    virtual void drain() = 0;
};

/// The pipes of one driver's directory. threads: any.
class Pipes {
  public:
    virtual ~Pipes() = default;
    /// Makes the seat's pipe readable. It never blocks and raises no signal, whatever became of the reader.
    virtual void write(std::size_t seat) = 0;
    /// Null: somebody has that seat.
    [[nodiscard]] virtual std::unique_ptr<Pipe> take(std::size_t seat) = 0;
};

/// threads: any.
class Wakeups {
  public:
    virtual ~Wakeups() = default;
    [[nodiscard]] virtual std::unique_ptr<Blocker> make_blocker() = 0;
    /// Makes so many pipes in an empty folder. errors: kGeneric with the path and the reason.
    [[nodiscard]] virtual Status create_pipes(const std::string& folder, std::size_t count) = 0;
    /// errors: kGeneric with the path and the reason.
    [[nodiscard]] virtual Result<std::unique_ptr<Pipes>> open_pipes(
        const std::string& folder, std::size_t count) = 0;
};

}  // namespace fulmar::port
