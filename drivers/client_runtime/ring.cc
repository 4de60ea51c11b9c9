#include "fulmar/ring.h"

#include <algorithm>
#include <bit>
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

std::span<std::byte> whole_pages_of(void* buffer, std::size_t length) {
    const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    if (std::align(page, page, buffer, length) == nullptr) {
        return {};
    }
    return {static_cast<std::byte*>(buffer), length / page * page};
}

Status refuse_ring(std::size_t size, const std::string& unit_and_why) {
    return fail(ErrorCode::kGeneric, "cannot make a ring of " + std::to_string(size) + unit_and_why);
}

Status make_ring(
    std::size_t capacity, const std::string& unit, const std::function<void(std::size_t)>& make) {
    try {
        make(capacity);
        return Done{};
    } catch (const std::bad_alloc&) {
        return refuse_ring(capacity, unit + ": the process gets no such memory: choose a smaller capacity");
    }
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

Status ring::make_for_bytes(std::size_t bytes, const std::function<void(std::size_t)>& make) {
    if (!std::has_single_bit(bytes) || bytes < kRingBytesMin || bytes > kRingBytesMax) {
        return refuse_ring(bytes, " bytes: its capacity must be a power of two from 64 to 2^30");
    }
    return make_ring(bytes, " bytes", make);
}

Status ring::make_for_values(
    std::size_t count, std::size_t value_bytes, const std::function<void(std::size_t)>& make) {
    const std::size_t count_max = kRingBytesMax / byte_record_bytes(value_bytes);
    if (count == 0 || count > count_max) {
        return refuse_ring(count,
            " values: it needs room for one, and they may take 2^30 bytes before rounding: choose a count from 1 to " +
                std::to_string(count_max));
    }
    return make_ring(std::bit_ceil(count), " values", make);
}

ring::Pages::Pages(std::span<std::byte> memory) : pages_(whole_pages_of(memory.data(), memory.size())) {}

ring::Pages::~Pages() {
    if (is_bound_) {
        (void)::syscall(SYS_mbind, pages_.data(), pages_.size(), long{MPOL_DEFAULT}, nullptr, 0L, 0L);
    }
}

Status ring::Pages::bind(int cpu) {
    if (cpu == kAnyCpu) {
        return Done{};
    }
    const std::string what = "cannot bind a ring to the memory of processor " + std::to_string(cpu) + ": ";
    if (std::ranges::count(pmd_glue::online_cpus(), cpu, &pmd_glue::CpuInfo::cpu) == 0) {
        return fail(ErrorCode::kGeneric,
            what + "it does not exist: pass one that `lscpu` lists, or the one that pin_thread() returns");
    }
    const auto nodes = numa_nodes_in("cpu/cpu" + std::to_string(cpu));
    if (nodes.empty() || pages_.empty()) {
        return Done{};
    }
    std::vector<std::uint64_t> mask(nodes.front() / 64 + 1);
    mask.back() = std::uint64_t{1} << (nodes.front() % 64);
    is_bound_ = true;
    // The kernel reads one bit less than it is told. Users' programs link no libnuma.
    const long result = ::syscall(SYS_mbind, pages_.data(), pages_.size(), long{MPOL_BIND}, mask.data(),
        mask.size() * 64 + 1, long{MPOL_MF_MOVE | MPOL_MF_STRICT});
    const int error = errno;
    // A container may forbid the call, which does no harm on a machine with one node.
    if (result != 0 && numa_nodes_in("node").size() > 1) {
        return fail(ErrorCode::kGeneric, what + std::generic_category().message(error) +
                                             ": check that node " + std::to_string(nodes.front()) +
                                             " has free memory, and that this process may use it and mbind");
    }
    return Done{};
}

}  // namespace fulmar
