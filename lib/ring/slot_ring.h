/// A bounded queue of values of one type, from one or many producer threads to one consumer thread of a
/// process. Values are copied in and out, or written and read where they lie.
///
/// Each slot has a stamp. A producer publishes a burst by storing the burst's end in its first slot. So the
/// consumer waits on the cache line of its next value, and never reads the producers' position. A stamp of an
/// earlier lap is at most the consumer's position, since no burst is longer than the ring. A consumer that
/// stops within a burst copies the stamp to its next slot.
///
/// Progress: the consumer and a single producer are wait-free. Many producers are lock-free, but one that
/// stops within a push keeps the later values from the consumer.
/// Capacity: a power of two, all of it usable. A full ring refuses a push, and overwrites nothing.
/// threads: producers push, one consumer pops, and any thread may read the depth.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <new>
#include <span>
#include <type_traits>
#include <utility>

#include "base/finally.h"
#include "ring/memory.h"
#include "ring/room.h"

namespace fulmar::ring {

template <class T, bool kHasManyProducers, template <class> class Atom = std::atomic>
class SlotRing {
    static_assert(std::is_trivially_copyable_v<T>, "slots are copied as bytes");

  public:
    explicit SlotRing(std::size_t capacity)
        : mask_(checked_capacity(capacity, 1) - 1),
          bytes_(capacity * sizeof(Slot), alignof(Slot)),
          room_(capacity) {
        std::uninitialized_default_construct_n(reinterpret_cast<Slot*>(bytes_.data()), capacity);
    }

    SlotRing(const SlotRing&) = delete;
    SlotRing& operator=(const SlotRing&) = delete;

    /// Returns false if the ring is full.
    [[nodiscard]] bool try_push(const T& value) { return push_burst({std::addressof(value), 1}) == 1; }

    /// Pushes the values that fit, and returns how many. They become visible at once.
    std::size_t push_burst(std::span<const T> values) {
        return push_in_place(values.size(), [next = values.data()](T& slot) mutable { copy(*next++, slot); });
    }

    /// Calls fill(T&) for up to `wanted` free slots, publishes them at once, and returns how many. With many
    /// producers, `fill` must not throw.
    template <class Fill>
    [[gnu::always_inline]] std::size_t push_in_place(std::size_t wanted, Fill&& fill) {
        // relaxed: the tail only hands out slots, and the stamp orders their contents.
        std::uint64_t tail = tail_.load(std::memory_order_relaxed);
        std::uint64_t end = 0;
        do {
            end = tail + wanted;
            if (wanted == 0 || !room_.has_some(tail, end)) [[unlikely]] {
                return 0;
            }
        } while (kHasManyProducers && !tail_.compare_exchange_weak(
                                          tail, end, std::memory_order_relaxed, std::memory_order_relaxed));
        const Slots slots = this->slots();
        std::uint64_t position = tail;
        do {
            Access::on_write(slots[position].bytes, kValueBytes);
            fill(slots[position].value());
        } while (wanted > 1 && ++position != end);
        if constexpr (!kHasManyProducers) {
            tail_.store(end, std::memory_order_relaxed);
        }
        // SYNC(slot_ring.stamp): release; publishes the burst to pop_in_place.
        slots[tail].stamp.store(end, std::memory_order_release);
        return wanted > 1 ? end - tail : 1;
    }

    /// Returns false if the ring is empty.
    [[nodiscard, gnu::always_inline]] bool try_pop(T& out) {
        return pop_burst({std::addressof(out), 1}) == 1;
    }

    /// Pops up to out.size() values, oldest first, and returns how many.
    [[gnu::always_inline]] std::size_t pop_burst(std::span<T> out) {
        return pop_in_place(out.size(), [next = out.data()](const T& slot) mutable { copy(slot, *next++); });
    }

    /// Calls take(const T&) for up to `wanted` values, oldest first, frees their slots, and returns how many.
    /// If `take` throws, its value counts as popped.
    template <class Take>
    [[gnu::always_inline]] std::size_t pop_in_place(std::size_t wanted, Take&& take) {
        const Slots slots = this->slots();
        const std::uint64_t first = head_;
        // SYNC(slot_ring.stamp): acquire; pairs with push_in_place.
        const auto end_at = [slots](std::uint64_t head) {
            return slots[head].stamp.load(std::memory_order_acquire);
        };
        std::uint64_t end = end_at(first);
        if (end <= first || wanted == 0) {
            return 0;
        }
        std::uint64_t head = first;
        const std::uint64_t last = first + wanted;
        const base::Finally finish([&] {
            if (head < end) {
                // relaxed: the rest of the burst is this thread's, which alone reads this stamp.
                slots[head].stamp.store(end, std::memory_order_relaxed);
            }
            room_.hand_back(head_ = head);
        });
        do {
            Slot& slot = slots[head++];
            Access::on_read(slot.bytes, kValueBytes);
            take(std::as_const(slot.value()));
        } while (head != last && (head < end || head < (end = end_at(head))));
        return head - first;
    }

    [[nodiscard]] std::size_t capacity() const { return mask_ + 1; }
    /// See Room for these two.
    [[nodiscard]] std::size_t depth() const { return room_.depth(tail_); }
    [[nodiscard]] std::size_t highest_depth() const { return room_.highest_depth(); }
    [[nodiscard]] std::span<std::byte> memory() const { return {bytes_.data(), capacity() * sizeof(Slot)}; }

  private:
    using Access = Memory<Atom>;
    // NOLINTNEXTLINE(bugprone-sizeof-expression): a value may be a pointer
    static constexpr std::size_t kValueBytes = sizeof(T);

    /// T may lack a default constructor and an assignment.
    struct Slot {
        [[nodiscard]] T& value() { return *std::launder(reinterpret_cast<T*>(bytes)); }

        Atom<std::uint64_t> stamp{0};
        alignas(T) std::byte bytes[kValueBytes];
    };
    /// A copy in registers, which the stores to a slot cannot alias.
    struct Slots {
        Slot& operator[](std::uint64_t position) const { return first[position & mask]; }

        Slot* first;
        std::size_t mask;
    };

    [[nodiscard]] Slots slots() const { return {reinterpret_cast<Slot*>(bytes_.data()), mask_}; }
    static void copy(const T& from, T& to) {
        std::memcpy(const_cast<void*>(static_cast<const void*>(std::addressof(to))), std::addressof(from),
            kValueBytes);
    }

    const std::size_t mask_;
    const AlignedBytes bytes_;

    // Producers write it.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> tail_{0};
    // Only the consumer uses it.
    alignas(kWriterSpacingBytes) std::uint64_t head_ = 0;
    Room<kHasManyProducers, Atom> room_;
};

template <class T, template <class> class Atom = std::atomic>
using SpscSlotRing = SlotRing<T, false, Atom>;
template <class T, template <class> class Atom = std::atomic>
using MpscSlotRing = SlotRing<T, true, Atom>;

}  // namespace fulmar::ring
