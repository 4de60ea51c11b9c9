/// Lock-free rings between the threads of one process, and a call that gives a thread a core.
///
///     auto ring = fulmar::SpscValueRing<Quote>::create(1024).value();
///     while (!ring.try_write(quote)) {}                      // on the producer's thread
///     ring.poll([](const Quote& quote) { use(quote); }, 16);  // on the consumer's thread
///
/// Writing and polling never block, allocate or make a system call. A write wakes nobody.
/// threads: one thread polls a ring. One thread writes to an SPSC ring, and any number to an MPSC ring. No
/// thread may use a ring while it is moved or destroyed, or after it was moved from.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <type_traits>
#include <utility>

#include "fulmar/cpu.h"
#include "fulmar/result.h"
#include "ring/mpsc_byte_ring.h"
#include "ring/placement.h"
#include "ring/slot_ring.h"
#include "ring/spsc_byte_ring.h"

namespace fulmar {

/// The result of pin_thread().
struct PinnedCpu {
    int cpu = kAnyCpu;  ///< the processor that the thread has now
    /// Another polling thread of Fulmar, in any process, had this core already. Each then delays the other.
    bool is_shared = false;
};

/// Pins the calling thread to a processor or to kBestCpu, as TransportOptions::cpu does. The program's other
/// threads leave that core, and kBestCpu avoids it in other programs too. The pin lasts until the thread ends
/// or passes kAnyCpu. A Transport that has pinned the thread keeps its own pin.
/// errors: ErrorCode::kGeneric if the processor is not usable, none is free, or the thread has another one.
[[nodiscard]] Result<PinnedCpu> pin_thread(int cpu);

/// How many threads may write to a ring.
enum class Producers : std::uint8_t {
    kOne,  ///< only one thread
    kMany  ///< any number of threads
};

/// A record is in the ring only after kOk. Only kFull is worth a retry.
enum class [[nodiscard]] WriteResult : std::uint8_t{
    kOk,           ///< the record was written
    kFull,         ///< the ring has no room now
    kTooLong,      ///< the record exceeds max_record_length()
    kNegativeType  ///< the type is below 0
};

/// Carries byte records of any length. Each has a type, whose meaning is the program's own.
template <Producers kProducers>
class RecordRing {
  public:
    /// A record takes its length and 8 bytes, rounded up to a multiple of 8.
    /// errors: ErrorCode::kGeneric unless the capacity is a power of two from 64 to 2^30, or without memory.
    [[nodiscard]] static Result<RecordRing> create(std::size_t capacity_bytes) {
        RecordRing made;
        FULMAR_TRY_VOID(ring::make_for_bytes(
            capacity_bytes, [&made](std::size_t bytes) { made.core_ = std::make_unique<Core>(bytes); }));
        return made;
    }

    /// Copies the record into the ring.
    WriteResult try_write(std::span<const std::byte> record, std::int32_t type = 0) {
        return try_write_in_place(record.size(), Copy{record}, type);
    }

    /// Calls fill(std::span<std::byte> record) to write a record of this length in the ring itself. With many
    /// producers `fill` must be noexcept. With one, its exception leaves the ring unchanged.
    template <class Fill>
    WriteResult try_write_in_place(std::size_t length, Fill&& fill, std::int32_t type = 0) {
        const WriteResult result = stage(length, fill, type);
        if (result == WriteResult::kOk) {
            publish();
        }
        return result;
    }

    /// Writes records until one is refused, and returns how many it has written. try_write() tells the
    /// reason.
    [[nodiscard]] std::size_t try_write_many(
        std::span<const std::span<const std::byte>> records, std::int32_t type = 0) {
        const auto refused = std::ranges::find_if(records, [&](std::span<const std::byte> record) {
            return stage(record.size(), Copy{record}, type) != WriteResult::kOk;
        });
        if (refused != records.begin()) {
            publish();
        }
        return static_cast<std::size_t>(refused - records.begin());
    }

    /// Calls handler(std::span<const std::byte> record, std::int32_t type) for up to `limit` records, oldest
    /// first, and returns how many. The record is aligned to 8 bytes, and is valid only during the call.
    /// A handler's exception leaves poll(). Its record counts as read, and the next poll goes on after it.
    /// A poll of this ring from its own handler returns 0.
    template <class Handler>
    int poll(Handler&& handler, int limit) {
        const auto call = [&handler](std::int32_t type, std::span<const std::byte> record) {
            handler(record, type);
        };
        return core_->poll_once(limit, [&](std::size_t most) { return core_->ring.poll(call, most); });
    }

    /// The bytes that unread records take. It is exact while nobody writes or polls.  threads: any.
    [[nodiscard]] std::size_t depth() const { return core_->ring.depth(); }
    /// The highest depth so far. It may be too low by a sixteenth of the capacity, and it is the capacity
    /// once a write has found the ring full.  threads: any.
    [[nodiscard]] std::size_t highest_depth() const { return std::max(core_->ring.highest_depth(), depth()); }

    /// Moves the ring's whole pages to the NUMA node of a processor, and keeps them there. kAnyCpu changes
    /// nothing. The ring still works after an error.
    /// threads: any, also while others use the ring.
    /// errors: ErrorCode::kGeneric if the processor does not exist, or the system refuses.
    [[nodiscard]] Status bind_memory(int cpu) { return core_->pages.bind(cpu); }

    /// The longest record has half the capacity, less 8 bytes.
    [[nodiscard]] std::size_t max_record_length() const { return core_->ring.body_length_max(); }

  private:
    static constexpr bool kHasOne = kProducers == Producers::kOne;
    using Core = ring::Placed<std::conditional_t<kHasOne, ring::SpscByteRing, ring::MpscByteRing>>;

    struct Copy {
        void operator()(std::span<std::byte> to) const noexcept { std::ranges::copy(from, to.begin()); }
        std::span<const std::byte> from;
    };

    RecordRing() = default;

    /// The record of a single producer is visible only after publish().
    template <class Fill>
    WriteResult stage(std::size_t length, Fill&& fill, std::int32_t type) {
        static_assert(kHasOne || std::is_nothrow_invocable_v<Fill&, std::span<std::byte>>,
            "an exception in `fill` would block the other producers' records for good: declare it noexcept");
        if (length > max_record_length() || type < 0) [[unlikely]] {
            return length > max_record_length() ? WriteResult::kTooLong : WriteResult::kNegativeType;
        }
        const auto claim = core_->ring.try_claim(length, type);
        if constexpr (kHasOne) {
            if (claim == nullptr) {
                return WriteResult::kFull;
            }
            fill(std::span<std::byte>(claim, length));
            core_->ring.stage();
        } else {
            if (!claim.valid()) {
                return WriteResult::kFull;
            }
            fill(claim.body());
            core_->ring.commit(claim);
        }
        return WriteResult::kOk;
    }
    void publish() {
        if constexpr (kHasOne) {
            core_->ring.publish();
        }
    }

    std::unique_ptr<Core> core_;
};

/// Carries values of one type. What RecordRing says of poll() and bind_memory() holds here too.
template <class T, Producers kProducers>
class ValueRing {
    static_assert(std::is_trivially_copyable_v<T> && !std::is_array_v<T>,
        "a ring copies its values as bytes: use a trivially copyable type, and std::array for an array");

  public:
    /// The ring has room for at least `count` values.
    /// errors: ErrorCode::kGeneric if the count is 0 or needs more than 2^30 bytes, or without memory.
    [[nodiscard]] static Result<ValueRing> create(std::size_t count) {
        ValueRing made;
        // NOLINTNEXTLINE(bugprone-sizeof-expression): a value may be a pointer
        FULMAR_TRY_VOID(ring::make_for_values(
            count, sizeof(T), [&made](std::size_t slots) { made.core_ = std::make_unique<Core>(slots); }));
        return made;
    }

    /// Returns false if the ring is full.
    [[nodiscard]] bool try_write(const T& value) { return core_->ring.try_push(value); }

    /// Writes the first values that fit, and returns how many. The consumer gets them without others between.
    /// It costs less than single writes.
    [[nodiscard]] std::size_t try_write_many(std::span<const T> values) {
        return core_->ring.push_burst(values);
    }

    /// Calls fill(T&) for up to `count` values in the ring itself, and returns how many. `fill` must set the
    /// whole value. With many producers it must be noexcept. With one, its exception writes no value.
    template <class Fill>
    [[nodiscard]] std::size_t try_write_in_place(std::size_t count, Fill&& fill) {
        static_assert(kProducers == Producers::kOne || std::is_nothrow_invocable_v<Fill&, T&>,
            "an exception in `fill` would block the other producers' values for good: declare it noexcept");
        return core_->ring.push_in_place(std::min<std::size_t>(count, UINT32_MAX), fill);
    }

    /// Calls handler(const T&) for up to `limit` values, oldest first, and returns how many.
    template <class Handler>
    int poll(Handler&& handler, int limit) {
        return core_->poll_once(
            limit, [&](std::size_t most) { return core_->ring.pop_in_place(most, handler); });
    }

    /// How many values the ring can hold.
    [[nodiscard]] std::size_t capacity() const { return core_->ring.capacity(); }
    /// The number of unread values. It is exact while nobody writes or polls.  threads: any.
    [[nodiscard]] std::size_t depth() const { return core_->ring.depth(); }
    /// See RecordRing::highest_depth().
    [[nodiscard]] std::size_t highest_depth() const { return std::max(core_->ring.highest_depth(), depth()); }
    /// See RecordRing::bind_memory().
    [[nodiscard]] Status bind_memory(int cpu) { return core_->pages.bind(cpu); }

  private:
    using Core = ring::Placed<ring::SlotRing<T, kProducers == Producers::kMany>>;

    ValueRing() = default;

    std::unique_ptr<Core> core_;
};

/// A ring of records with one writer.
using SpscRecordRing = RecordRing<Producers::kOne>;
/// A ring of records with any number of writers.
using MpscRecordRing = RecordRing<Producers::kMany>;
/// A ring of values with one writer.
template <class T>
using SpscValueRing = ValueRing<T, Producers::kOne>;
/// A ring of values with any number of writers.
template <class T>
using MpscValueRing = ValueRing<T, Producers::kMany>;

}  // namespace fulmar
