/// The threads that sleep until something is written to a place in shared memory. Each has a bit in a word
/// beside that place. See doorbells.h for the protocol.
/// threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace fulmar::layout {

class Ringer {
  public:
    /// Wakes those of the first 64 seats that are in `listeners` and asleep. It never blocks.
    virtual void ring(std::uint64_t listeners) const = 0;

  protected:
    ~Ringer() = default;
};

class Audience {
  public:
    /// Nobody listens.
    Audience() = default;
    /// Without a ringer nobody is told, whatever the word holds.
    Audience(const std::byte* word, const Ringer* ringer)
        : word_(ringer != nullptr ? word : nobody), ringer_(ringer) {}

    [[nodiscard]] std::uint64_t listeners() const {
        // Keeps the compiler from loading the word before the write that is to be told.
        std::atomic_signal_fence(std::memory_order_seq_cst);
        // relaxed: a new listener keeps looking for kSettleTime.
        return base::load_relaxed<std::uint64_t>(word_, 0);
    }
    /// Call this after the write.
    void tell() const {
        if (const std::uint64_t seats = listeners(); seats != 0) [[unlikely]] {
            ringer_->ring(seats);
        }
    }

  private:
    alignas(std::uint64_t) static inline std::byte nobody[sizeof(std::uint64_t)]{};  // stays zero

    const std::byte* word_ = nobody;
    const Ringer* ringer_ = nullptr;
};

}  // namespace fulmar::layout
