/// How the rings touch memory that two threads share: production compiles to plain accesses and
/// std::atomic_ref, a model checker specialises Memory for its own atomic template and sees each access.
/// threads: stateless.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>

#include "base/assert.h"
#include "base/bytes.h"

namespace fulmar::ring {

/// Fields of different writers are kept this far apart: two lines, since some processors prefetch pairs.
inline constexpr std::size_t kWriterSpacingBytes = 2 * base::kCacheLineBytes;

template <template <class> class Atom>
struct Memory {
    /// Says that plain bytes are about to be read or written by this thread; for race detectors.
    static void on_read(const void*, std::size_t) {}
    static void on_write(const void*, std::size_t) {}

    template <class T>
    [[nodiscard]] static T load(const std::byte* at, std::memory_order order) {
        return base::atomic_at<T>(const_cast<std::byte*>(at), 0).load(order);
    }
    template <class T>
    static void store(std::byte* at, T value, std::memory_order order) {
        base::atomic_at<T>(at, 0).store(value, order);
    }
    static void zero(std::byte* at, std::size_t length) { std::memset(at, 0, length); }
};

/// Zeroed bytes that begin at least on a cache line.  threads: immutable after construction.
class AlignedBytes {
  public:
    explicit AlignedBytes(std::size_t length, std::size_t alignment = 1)
        : alignment_{std::max(alignment, kWriterSpacingBytes)},
          bytes_(static_cast<std::byte*>(::operator new(length, alignment_))) {
        // Also touches each page, so that the data path takes no first-use fault.
        std::memset(bytes_, 0, length);
    }
    ~AlignedBytes() { ::operator delete(bytes_, alignment_); }
    AlignedBytes(const AlignedBytes&) = delete;
    AlignedBytes& operator=(const AlignedBytes&) = delete;

    [[nodiscard]] std::byte* data() const { return bytes_; }

  private:
    const std::align_val_t alignment_;
    std::byte* const bytes_;
};

/// A ring's size is our own choice, never input: a wrong one is a bug.
[[nodiscard]] inline std::size_t checked_capacity(std::size_t capacity, std::size_t least) {
    FULMAR_ASSERT(base::is_power_of_two(capacity), "a ring's capacity is a power of two");
    FULMAR_ASSERT(capacity >= least, "a ring's capacity is below its minimum");
    return capacity;
}

}  // namespace fulmar::ring
