/// A bounded queue of fixed-size records from any number of producer threads to one consumer thread of a
/// process. The first slot of a burst says where the burst ends, so producers meet only at the tail, and the
/// consumer writes to no slot.
///
/// Progress: push is lock-free (a failed exchange means that another producer got in), pop is wait-free.
/// Capacity: a power of two, at least two, all of it usable; a full ring refuses, it never overwrites.
/// Dead producer: one that stops between winning its slot and publishing it (a killed thread) blocks the
/// consumer at that slot for good: values behind it stay unread and the ring fills. That is accepted within
/// one process, where a thread does not die alone; use ShmMpscRing across processes.
/// threads: any number push, one pops.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>

#include "base/bytes.h"
#include "ring/memory.h"

namespace fulmar::ring {

template <class T, template <class> class Atom = std::atomic>
class MpscPointerRing {
    static_assert(std::is_trivially_copyable_v<T>, "slots are copied as bytes");

  public:
    explicit MpscPointerRing(std::size_t capacity)
        : capacity_(checked_capacity(capacity, 2)), slots_(capacity) {}

    MpscPointerRing(const MpscPointerRing&) = delete;
    MpscPointerRing& operator=(const MpscPointerRing&) = delete;

    /// False: full.  threads: any producer.
    [[nodiscard]] bool try_push(const T& value) { return push_burst({&value, 1}) == 1; }

    /// Pushes a prefix and returns its length; no other producer's values come between.
    std::size_t push_burst(std::span<const T> values) {
        return push_in_place(values.size(), [next = values.data()](T& slot) mutable { slot = *next++; });
    }

    /// Claims up to `wanted` slots by one exchange, calls fill(T&) for each, and returns how many. `fill`
    /// must not throw.  threads: any producer.
    template <class Fill>
    std::size_t push_in_place(std::size_t wanted, Fill fill) {
        // relaxed: the tail only hands out positions, and a stale one makes the exchange fail.
        std::uint64_t tail = tail_.load(std::memory_order_relaxed);
        std::size_t count = 0;
        do {
            count = std::min(wanted, room_for(tail, wanted));
            if (count == 0) {
                return 0;
            }
        } while (!tail_.compare_exchange_weak(
            tail, tail + count, std::memory_order_relaxed, std::memory_order_relaxed));
        Slot* const slots = slots_.data();
        const std::size_t mask = capacity_ - 1;
        for (std::uint64_t position = tail; position < tail + count; ++position) {
            Slot& slot = slots[position & mask];
            Access::on_write(&slot.value, sizeof slot.value);
            fill(slot.value);
        }
        // SYNC(mpsc_pointer.full): release; publishes the burst to pop_in_place.
        slots[tail & mask].burst_end.store(tail + count, std::memory_order_release);
        return count;
    }

    /// False: empty, or the oldest value is still being written.  threads: consumer.
    [[nodiscard]] bool try_pop(T& out) { return pop_burst({&out, 1}) == 1; }

    /// Pops up to out.size() values, in the order of their slots.  threads: consumer.
    std::size_t pop_burst(std::span<T> out) {
        return pop_in_place(out.size(), [next = out.data()](const T& slot) mutable { *next++ = slot; });
    }

    /// Calls take(const T&) for up to `wanted` records, frees their slots, and returns how many.
    /// threads: consumer.
    template <class Take>
    std::size_t pop_in_place(std::size_t wanted, Take take) {
        const Slot* const slots = slots_.data();
        const std::size_t mask = capacity_ - 1;
        const std::uint64_t first = next_head_;
        std::uint64_t head = first;
        std::uint64_t end = burst_end_;
        for (; head - first < wanted; ++head) {
            const Slot& slot = slots[head & mask];
            if (head >= end) {
                // SYNC(mpsc_pointer.full): acquire; pairs with push_in_place. A burst of an earlier lap ended
                // at or before this position, so nothing has to be cleared.
                end = slot.burst_end.load(std::memory_order_acquire);
                if (end <= head) {
                    break;
                }
            }
            Access::on_read(&slot.value, sizeof slot.value);
            take(slot.value);
        }
        if (head != first) {
            next_head_ = head;
            burst_end_ = end;
            // SYNC(mpsc_pointer.free): release; our reads are over before producers reuse the slots.
            head_.store(head, std::memory_order_release);
        }
        return head - first;
    }

    [[nodiscard]] std::size_t capacity() const { return capacity_; }

  private:
    using Access = Memory<Atom>;

    struct Slot {
        Atom<std::uint64_t> burst_end{0};  ///< the position behind the last burst that began in this slot
        T value{};
    };

    [[nodiscard]] std::size_t room_for(std::uint64_t tail, std::size_t wanted) {
        // SYNC(mpsc_pointer.head_cache): acquire; the consumer's reads must come before our writes also when
        // another producer has learned the head.
        std::uint64_t head = head_cache_.load(std::memory_order_acquire);
        if (head + capacity_ < tail + wanted) [[unlikely]] {
            // SYNC(mpsc_pointer.free): acquire; pairs with pop_in_place.
            head = head_.load(std::memory_order_acquire);
            // SYNC(mpsc_pointer.head_cache): release; pairs with the load above.
            head_cache_.store(head, std::memory_order_release);
        }
        return head + capacity_ > tail ? head + capacity_ - tail : 0;
    }

    const std::size_t capacity_;
    const AlignedSlots<Slot> slots_;

    // Producers write.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> tail_{0};
    Atom<std::uint64_t> head_cache_{0};
    // The consumer's own.
    alignas(kWriterSpacingBytes) std::uint64_t next_head_ = 0;
    std::uint64_t burst_end_ = 0;
    // The consumer writes, and producers read when the ring looks full.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> head_{0};
};

}  // namespace fulmar::ring
