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

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <type_traits>
#include <utility>

#include "fulmar/cpu.h"
#include "fulmar/result.h"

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
    [[nodiscard]] static Result<RecordRing> create(std::size_t capacity_bytes);

    /// Takes over the other's records.
    RecordRing(RecordRing&&) noexcept;
    /// Frees this ring, and takes over the other's records.
    RecordRing& operator=(RecordRing&&) noexcept;
    ~RecordRing();

    /// Copies the record into the ring.
    WriteResult try_write(std::span<const std::byte> record, std::int32_t type = 0);

    /// Calls handler(std::span<const std::byte> record, std::int32_t type) for up to `limit` records, oldest
    /// first, and returns how many. The record is aligned to 8 bytes, and is valid only during the call.
    /// A handler's exception leaves poll(). Its record counts as read, and the next poll goes on after it.
    /// A poll of this ring from its own handler returns 0.
    template <class Handler>
    int poll(Handler&& handler, int limit) {
        auto call = [&](std::span<const std::byte> record, std::int32_t type) { handler(record, type); };
        const Callback callback = [](void* context, std::span<const std::byte> record, std::int32_t type) {
            (*static_cast<decltype(call)*>(context))(record, type);
        };
        return poll_with(callback, &call, limit);
    }

    /// Moves the ring's whole pages to the NUMA node of a processor, and keeps them there. kAnyCpu changes
    /// nothing. The ring still works after an error.
    /// threads: any, also while others use the ring.
    /// errors: ErrorCode::kGeneric if the processor does not exist, or the system refuses.
    [[nodiscard]] Status bind_memory(int cpu);

    /// The longest record has half the capacity, less 8 bytes.
    [[nodiscard]] std::size_t max_record_length() const;

  private:
    class Core;
    using Callback = void (*)(void*, std::span<const std::byte>, std::int32_t);
    template <class, Producers>
    friend class ValueRing;

    explicit RecordRing(std::unique_ptr<Core> core);
    [[nodiscard]] static Result<RecordRing> create_for(std::size_t count, std::size_t length);
    int poll_with(Callback callback, void* context, int limit);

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
        FULMAR_TRY(records, RecordRing<kProducers>::create_for(count, sizeof(Bytes)));
        return ValueRing(std::move(records));
    }

    /// Returns false if the ring is full.
    [[nodiscard]] bool try_write(const T& value) {
        return records_.try_write(std::as_bytes(std::span(std::addressof(value), 1))) == WriteResult::kOk;
    }

    /// Calls handler(const T&) for up to `limit` values, oldest first, and returns how many.
    template <class Handler>
    int poll(Handler&& handler, int limit) {
        const auto on_record = [&handler](std::span<const std::byte> record, std::int32_t) {
            // T may need more alignment than a record has.
            Bytes bytes;
            std::memcpy(bytes.data(), record.data(), bytes.size());
            const T value = std::bit_cast<T>(bytes);
            handler(value);
        };
        return records_.poll(on_record, limit);
    }

    /// See RecordRing::bind_memory().
    [[nodiscard]] Status bind_memory(int cpu) { return records_.bind_memory(cpu); }

  private:
    // NOLINTNEXTLINE(bugprone-sizeof-expression): a value may be a pointer
    using Bytes = std::array<std::byte, sizeof(T)>;

    explicit ValueRing(RecordRing<kProducers> records) : records_(std::move(records)) {}

    RecordRing<kProducers> records_;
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
