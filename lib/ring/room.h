/// How far the producers of a ring may write, and how full the ring has been.
///
/// Producers read the consumer's position only when they pass a limit, which lies a little above the highest
/// depth so far. So they notice a new highest depth without a cost for each write.
/// units: those of the ring's positions.  threads: as each function says.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "ring/memory.h"

namespace fulmar::ring {

template <bool kHasManyProducers, template <class> class Atom>
class Room {
  public:
    explicit Room(std::size_t capacity) : capacity_(capacity) {}

    /// Returns whether a producer may write up to `end`.  threads: producers.
    [[nodiscard]] bool reaches(std::uint64_t end) {
        return is_within_limit(end) || look_for_room(end) == end;
    }
    /// Lowers `end` to where the ring is full, and returns whether it still lies after `begin`.
    /// threads: producers.
    [[nodiscard]] bool has_some(std::uint64_t begin, std::uint64_t& end) {
        return is_within_limit(end) || (end = look_for_room(end)) > begin;
    }

    /// Frees all before `head`.  threads: consumer.
    void hand_back(std::uint64_t head) {
        // SYNC(room.head): release; the consumer's accesses are over before a producer reuses the space.
        head_.store(head, std::memory_order_release);
    }

    /// It is exact while both sides rest.  threads: any.
    [[nodiscard]] std::size_t depth(const Atom<std::uint64_t>& tail) const {
        // relaxed: a statistic.
        const std::uint64_t head = head_.load(std::memory_order_relaxed);
        return std::clamp(tail.load(std::memory_order_relaxed), head, head + capacity_) - head;
    }
    /// It is too low by at most a sixteenth of the capacity.  threads: any.
    [[nodiscard]] std::size_t highest_depth() const { return highest_.load(std::memory_order_relaxed); }

  private:
    static constexpr std::size_t kSteps = 16;

    [[nodiscard]] bool is_within_limit(std::uint64_t end) const {
        // SYNC(room.limit): acquire; another producer may have read the head that this limit rests on. A
        // single producer has stored it itself.
        constexpr auto kOrder = kHasManyProducers ? std::memory_order_acquire : std::memory_order_relaxed;
        return __builtin_expect(end <= limit_.load(kOrder), 1);
    }

    [[gnu::noinline]] std::uint64_t look_for_room(std::uint64_t end) {
        // SYNC(room.head): acquire; pairs with hand_back.
        const std::uint64_t head = head_.load(std::memory_order_acquire);
        // A producer that has lost a race may ask for a position before the head.
        const std::uint64_t depth = std::clamp(end, head, head + capacity_) - head;
        // relaxed: a statistic.
        std::uint64_t highest = highest_.load(std::memory_order_relaxed);
        while (depth > highest && !highest_.compare_exchange_weak(
                                      highest, depth, std::memory_order_relaxed, std::memory_order_relaxed)) {
        }
        const std::uint64_t allowed = std::min(std::max(depth, highest) + capacity_ / kSteps, capacity_);
        // SYNC(room.limit): release; pairs with is_within_limit.
        limit_.store(head + allowed, std::memory_order_release);
        return std::min(end, head + capacity_);
    }

    // Producers write these, seldom.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> limit_{0};
    Atom<std::uint64_t> highest_{0};
    const std::uint64_t capacity_;
    // The consumer writes it.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> head_{0};
};

}  // namespace fulmar::ring
