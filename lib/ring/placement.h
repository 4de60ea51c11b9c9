/// What the public rings need from the system: memory, and its place on a NUMA node.
/// (drivers/client_runtime)
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <span>

#include "base/finally.h"
#include "fulmar/result.h"

namespace fulmar::ring {

/// These call `make` with a ring's capacity, in bytes or in values.
/// errors: the size is out of range, or `make` gets no memory.
[[nodiscard]] Status make_for_bytes(std::size_t bytes, const std::function<void(std::size_t)>& make);
[[nodiscard]] Status make_for_values(
    std::size_t count, std::size_t value_bytes, const std::function<void(std::size_t)>& make);

/// The whole pages of a ring's memory. Those at both ends are shared with the rest of the heap.
/// threads: any.
class Pages {
  public:
    explicit Pages(std::span<std::byte> memory);
    /// The pages go back to the heap, whose next user must not inherit the binding.
    ~Pages();
    Pages(const Pages&) = delete;
    Pages& operator=(const Pages&) = delete;

    [[nodiscard]] Status bind(int cpu);

  private:
    const std::span<std::byte> pages_;
    std::atomic<bool> is_bound_ = false;
};

/// A ring with what its public class adds. A ring fills whole cache lines, so no producer reads these.
template <class Ring>
struct Placed {
    explicit Placed(std::size_t capacity) : ring(capacity), pages(ring.memory()) {}

    /// Returns poll(limit), or 0 inside a handler of this ring.
    template <class Poll>
    [[gnu::always_inline]] int poll_once(int limit, Poll poll) {
        if (is_polling || limit <= 0) [[unlikely]] {
            return 0;
        }
        is_polling = true;
        const base::Finally leave([this] { is_polling = false; });
        return static_cast<int>(poll(static_cast<std::size_t>(limit)));
    }

    Ring ring;
    Pages pages;
    bool is_polling = false;
};

}  // namespace fulmar::ring
