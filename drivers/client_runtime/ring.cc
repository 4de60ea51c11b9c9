#include "fulmar/ring.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <linux/mempolicy.h>
#include <mutex>
#include <new>
#include <string>
#include <sys/syscall.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "drivers/client_runtime/polling_thread.h"
#include "pmd_glue/kernel_cpus.h"
#include "ring/mpsc_byte_ring.h"
#include "ring/spsc_byte_ring.h"

namespace fulmar {
namespace {

constexpr std::size_t kRingBytesMin = ring::SpscByteRing::kCapacityBytesMin;
constexpr std::size_t kRingBytesMax = std::size_t{1} << 30;

/// Returns the NUMA nodes that a folder of sysfs lists. A kernel without NUMA lists none.
std::vector<std::size_t> numa_nodes_in(const std::string& folder) {
    std::vector<std::size_t> nodes;
    std::error_code unreadable;
    for (std::filesystem::directory_iterator entry("/sys/devices/system/" + folder, unreadable), end;
         entry != end; entry.increment(unreadable)) {
        const std::string name = entry->path().filename();
        if (name.starts_with("node")) {
            if (const auto number = pmd_glue::parse_cpu_list(name.substr(4))) {
                nodes.push_back(static_cast<std::size_t>(number->front()));
            }
        }
    }
    return nodes;
}

/// The rings do not show their buffers, but a new ring's first record lies at the start of its buffer.
std::byte* buffer_of_new(ring::SpscByteRing& records) {
    std::byte* body = records.try_claim(0);
    records.abort();
    return body - ring::kByteRecordHeaderBytes;
}

std::byte* buffer_of_new(ring::MpscByteRing& records) {
    const auto claim = records.try_claim(0);
    records.abort(claim);
    records.poll([](auto, auto) {});
    return claim.body().data() - ring::kByteRecordHeaderBytes;
}

/// Leaves out the pages at both ends, which the buffer shares with the rest of the heap.
std::span<std::byte> whole_pages_of(void* buffer, std::size_t length) {
    const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    if (std::align(page, page, buffer, length) == nullptr) {
        return {};
    }
    return {static_cast<std::byte*>(buffer), length / page * page};
}

}  // namespace

Result<PinnedCpu> pin_thread(int cpu) {
    thread_local std::shared_ptr<pmd_glue::PollingCore> core;
    // Two threads that ask for kBestCpu at once would choose the same core.
    static std::mutex choosing;
    const std::scoped_lock lock(choosing);
    if (cpu == kAnyCpu) {
        core.reset();
        return PinnedCpu{};
    }
    const std::string wish = drivers::PollingWishes::of("", cpu, "").cpu.value_or("");
    FULMAR_TRY(entered, pmd_glue::PollingCore::enter(wish, pmd_glue::usable_of(pmd_glue::online_cpus())));
    core = std::move(entered);
    return PinnedCpu{.cpu = core->cpu(), .is_shared = core->is_shared()};
}

template <Producers kProducers>
class RecordRing<kProducers>::Core {
  public:
    explicit Core(std::size_t capacity)
        : records(capacity), pages(whole_pages_of(buffer_of_new(records), capacity)) {}
    /// The pages go back to the heap, whose next user must not inherit the binding.
    ~Core() {
        if (is_bound) {
            (void)::syscall(SYS_mbind, pages.data(), pages.size(), long{MPOL_DEFAULT}, nullptr, 0L, 0L);
        }
    }

    std::conditional_t<kProducers == Producers::kOne, ring::SpscByteRing, ring::MpscByteRing> records;
    // The ring is padded to whole cache lines, so no producer reads the line of these.
    const std::span<std::byte> pages;
    std::atomic<bool> is_bound = false;
    const std::byte* in_handler = nullptr;  ///< the record that a handler has
};

template <Producers kProducers>
RecordRing<kProducers>::RecordRing(std::unique_ptr<Core> core) : core_(std::move(core)) {}
template <Producers kProducers>
RecordRing<kProducers>::RecordRing(RecordRing&&) noexcept = default;
template <Producers kProducers>
RecordRing<kProducers>& RecordRing<kProducers>::operator=(RecordRing&&) noexcept = default;
template <Producers kProducers>
RecordRing<kProducers>::~RecordRing() = default;

template <Producers kProducers>
Result<RecordRing<kProducers>> RecordRing<kProducers>::create(std::size_t capacity_bytes) {
    const std::string what = "cannot make a ring of " + std::to_string(capacity_bytes) + " bytes: ";
    if (!std::has_single_bit(capacity_bytes) || capacity_bytes < kRingBytesMin ||
        capacity_bytes > kRingBytesMax) {
        return fail(ErrorCode::kGeneric, what + "its capacity must be a power of two from 64 to 2^30");
    }
    try {
        return RecordRing(std::make_unique<Core>(capacity_bytes));
    } catch (const std::bad_alloc&) {
        return fail(ErrorCode::kGeneric, what + "the process gets no such memory: choose a smaller capacity");
    }
}

template <Producers kProducers>
Result<RecordRing<kProducers>> RecordRing<kProducers>::create_for(std::size_t count, std::size_t length) {
    const std::size_t each = ring::byte_record_bytes(length);
    // The padding at the buffer's end takes less than one more record.
    const std::size_t count_max = std::max<std::size_t>(kRingBytesMax / each, 1) - 1;
    if (count == 0 || count > count_max) {
        return fail(ErrorCode::kGeneric, "cannot make a ring of " + std::to_string(count) +
                                             " values: it needs room for one, and has at most 2^30 bytes: "
                                             "choose a count from 1 to " +
                                             std::to_string(count_max));
    }
    return create(std::max(std::bit_ceil((count + 1) * each), kRingBytesMin));
}

template <Producers kProducers>
WriteResult RecordRing<kProducers>::try_write(std::span<const std::byte> record, std::int32_t type) {
    if (record.size() > max_record_length()) [[unlikely]] {
        return WriteResult::kTooLong;
    }
    if (type < 0) [[unlikely]] {
        return WriteResult::kNegativeType;
    }
    return core_->records.try_write(record, type) ? WriteResult::kOk : WriteResult::kFull;
}

template <Producers kProducers>
int RecordRing<kProducers>::poll_with(Callback callback, void* context, int limit) {
    Core& core = *core_;
    if (core.in_handler != nullptr || limit <= 0) [[unlikely]] {
        return 0;
    }
    const auto deliver = [&](std::int32_t type, std::span<const std::byte> record) {
        core.in_handler = record.data();
        callback(context, record, type);
        core.in_handler = nullptr;
    };
    try {
        return static_cast<int>(core.records.poll(deliver, static_cast<std::size_t>(limit)));
    } catch (...) {
        // The ring would deliver this record again, and an SPSC ring also some before it. Those are skipped.
        const auto skip = [&core](std::int32_t, std::span<const std::byte> record) {
            if (record.data() == core.in_handler) {
                core.in_handler = nullptr;
            }
        };
        while (core.in_handler != nullptr) {
            core.records.poll(skip, 1);
        }
        throw;
    }
}

template <Producers kProducers>
Status RecordRing<kProducers>::bind_memory(int cpu) {
    if (cpu == kAnyCpu) {
        return Done{};
    }
    const std::string what = "cannot bind a ring to the memory of processor " + std::to_string(cpu) + ": ";
    if (std::ranges::count(pmd_glue::online_cpus(), cpu, &pmd_glue::CpuInfo::cpu) == 0) {
        return fail(ErrorCode::kGeneric,
            what + "it does not exist: pass one that `lscpu` lists, or the one that pin_thread() returns");
    }
    const auto nodes = numa_nodes_in("cpu/cpu" + std::to_string(cpu));
    if (nodes.empty() || core_->pages.empty()) {
        return Done{};
    }
    std::vector<std::uint64_t> mask(nodes.front() / 64 + 1);
    mask.back() = std::uint64_t{1} << (nodes.front() % 64);
    core_->is_bound = true;
    // The kernel reads one bit less than it is told. Users' programs link no libnuma.
    const long result = ::syscall(SYS_mbind, core_->pages.data(), core_->pages.size(), long{MPOL_BIND},
        mask.data(), mask.size() * 64 + 1, long{MPOL_MF_MOVE | MPOL_MF_STRICT});
    const int error = errno;
    // A container may forbid the call, which does no harm on a machine with one node.
    if (result != 0 && numa_nodes_in("node").size() > 1) {
        return fail(ErrorCode::kGeneric, what + std::generic_category().message(error) +
                                             ": check that node " + std::to_string(nodes.front()) +
                                             " has free memory, and that this process may use it and mbind");
    }
    return Done{};
}

template <Producers kProducers>
std::size_t RecordRing<kProducers>::max_record_length() const {
    return core_->records.body_length_max();
}

template class RecordRing<Producers::kOne>;
template class RecordRing<Producers::kMany>;

}  // namespace fulmar
