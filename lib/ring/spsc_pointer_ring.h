/// A bounded queue of fixed-size records between exactly one producer and one consumer thread of a process.
/// Records are copied in and out, or written and read where they lie.
///
/// Progress: wait-free on both sides.
/// Capacity: a power of two, all of it usable; a full ring refuses, it never overwrites.
/// Dead producer: what it pushed stays readable, nothing else is affected; a push is one release, so a value
/// is there whole or not at all.
/// threads: one producer calls push, one consumer calls pop; size_approx from anywhere.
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
class SpscPointerRing {
    static_assert(std::is_trivially_copyable_v<T>, "slots are copied as bytes");

  public:
    explicit SpscPointerRing(std::size_t capacity)
        : capacity_(checked_capacity(capacity, 1)), slots_(capacity) {}

    SpscPointerRing(const SpscPointerRing&) = delete;
    SpscPointerRing& operator=(const SpscPointerRing&) = delete;

    /// False: full.  threads: producer.
    [[nodiscard]] bool try_push(const T& value) { return push_burst({&value, 1}) == 1; }

    /// Pushes a prefix and returns its length; all of it becomes visible at once.  threads: producer.
    std::size_t push_burst(std::span<const T> values) {
        return push_in_place(values.size(), [next = values.data()](T& slot) mutable { slot = *next++; });
    }

    /// Calls fill(T&) for up to `wanted` free slots, publishes them at once, and returns how many.
    /// threads: producer.
    template <class Fill>
    std::size_t push_in_place(std::size_t wanted, Fill fill) {
        const std::size_t count = std::min(wanted, room_for(wanted));
        if (count == 0) {
            return 0;
        }
        const std::uint64_t tail = next_tail_;
        visit(tail, count, [&fill](T& slot) {
            Access::on_write(&slot, kSlotBytes);
            fill(slot);
        });
        next_tail_ = tail + count;
        // SYNC(spsc_pointer.tail): release; publishes the slots to pop_in_place.
        tail_.store(tail + count, std::memory_order_release);
        return count;
    }

    /// False: empty.  threads: consumer.
    [[nodiscard]] bool try_pop(T& out) { return pop_burst({&out, 1}) == 1; }

    /// Pops up to out.size() values, oldest first; returns how many.  threads: consumer.
    std::size_t pop_burst(std::span<T> out) {
        return pop_in_place(out.size(), [next = out.data()](const T& slot) mutable { *next++ = slot; });
    }

    /// Calls take(const T&) for up to `wanted` records, oldest first, frees their slots, and returns how
    /// many.
    /// threads: consumer.
    template <class Take>
    std::size_t pop_in_place(std::size_t wanted, Take take) {
        const std::uint64_t head = next_head_;
        const std::size_t count = std::min(wanted, available_for(wanted));
        if (count == 0) {
            return 0;
        }
        visit(head, count, [&take](const T& slot) {
            Access::on_read(&slot, kSlotBytes);
            take(slot);
        });
        next_head_ = head + count;
        // SYNC(spsc_pointer.head): release; our reads are over before push_in_place reuses the slots.
        head_.store(head + count, std::memory_order_release);
        return count;
    }

    [[nodiscard]] std::size_t capacity() const { return capacity_; }

    /// A snapshot that may be stale by the time it is read; exact when both sides rest.
    [[nodiscard]] std::size_t size_approx() const {
        // relaxed: a statistic. Head first, so that a concurrent pop cannot make the difference negative.
        const std::uint64_t head = head_.load(std::memory_order_relaxed);
        const std::uint64_t tail = tail_.load(std::memory_order_relaxed);
        return tail > head ? std::min<std::size_t>(tail - head, capacity_) : 0;
    }

  private:
    using Access = Memory<Atom>;
    // NOLINTNEXTLINE(bugprone-sizeof-expression): a slot may hold a pointer
    static constexpr std::size_t kSlotBytes = sizeof(T);

    /// Visits the slots in at most two straight runs, which a compiler can vectorise.
    template <class Visit>
    void visit(std::uint64_t position, std::size_t count, Visit visit_one) const {
        T* const slots = slots_.data();
        const std::size_t first = position & (capacity_ - 1);
        const std::size_t before_end = std::min(count, capacity_ - first);
        std::for_each_n(slots + first, before_end, visit_one);
        std::for_each_n(slots, count - before_end, visit_one);
    }

    std::size_t room_for(std::size_t wanted) {
        std::size_t room = capacity_ - (next_tail_ - head_cache_);
        if (room < wanted) {
            // SYNC(spsc_pointer.head): acquire; pairs with pop_in_place.
            head_cache_ = head_.load(std::memory_order_acquire);
            room = capacity_ - (next_tail_ - head_cache_);
        }
        return room;
    }

    std::size_t available_for(std::size_t wanted) {
        std::size_t available = tail_cache_ - next_head_;
        if (available < wanted) {
            // SYNC(spsc_pointer.tail): acquire; pairs with push_in_place.
            tail_cache_ = tail_.load(std::memory_order_acquire);
            available = tail_cache_ - next_head_;
        }
        return available;
    }

    const std::size_t capacity_;
    const AlignedSlots<T> slots_;

    // The producer's own: its tail and the last head it saw.
    alignas(kWriterSpacingBytes) std::uint64_t next_tail_ = 0;
    std::uint64_t head_cache_ = 0;
    // Producer writes, consumer reads.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> tail_{0};
    // The consumer's own.
    alignas(kWriterSpacingBytes) std::uint64_t next_head_ = 0;
    std::uint64_t tail_cache_ = 0;
    // Consumer writes, producer reads.
    alignas(kWriterSpacingBytes) Atom<std::uint64_t> head_{0};
};

}  // namespace fulmar::ring
