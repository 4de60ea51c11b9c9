/// A counter this client allocated in the driver's counters file, for tools and other processes to read.
/// threads: any may update; close from one.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "fulmar/result.h"
#include "observe/counters.h"

namespace fulmar {

namespace client {
class Conductor;
}

/// A counter that Client::add_counter() has made. The driver frees it when this handle is destroyed, unless
/// it is static. Updates have no effect after the counter or the client was closed.
class Counter {
  public:
    /// Internal: for Fulmar's own libraries; programs should not use it.
    struct Init {
        std::shared_ptr<client::Conductor> conductor;
        std::int64_t registration_id = 0;
        observe::Counter value;
        bool is_static = false;
    };

    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Counter(Init init) : init_(std::move(init)) {}
    ~Counter() { close(); }
    Counter(const Counter&) = delete;
    Counter& operator=(const Counter&) = delete;

    /// The id by which a CountersReader finds it.
    [[nodiscard]] std::int32_t id() const { return init_.value.id(); }
    /// The id under which the counter was added.
    [[nodiscard]] std::int64_t registration_id() const { return init_.registration_id; }
    /// Whether it outlives the client.
    [[nodiscard]] bool is_static() const { return init_.is_static; }

    /// Reads the value.
    [[nodiscard]] std::int64_t get() const { return init_.value.get_acquire(); }
    /// Replaces the value.
    void set(std::int64_t value) const {
        if (!is_closed()) {
            init_.value.set_release(value);
        }
    }
    /// Adds to the value atomically.
    void add(std::int64_t by) const {
        if (!is_closed()) {
            init_.value.increment_shared(by);
        }
    }

    /// Whether updates have no effect any more.
    [[nodiscard]] bool is_closed() const { return closed_.load(std::memory_order_acquire); }
    /// Gives the counter back to the driver, unless it is static.
    void close();
    /// Internal: the client calls it when the driver's memory may no longer be written.
    void mark_closed() { closed_.store(true, std::memory_order_release); }

  private:
    Init init_;
    // SYNC(counter.closed): release in mark_closed, acquire in is_closed.
    std::atomic<bool> closed_{false};
};

}  // namespace fulmar
