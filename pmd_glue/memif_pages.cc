#include "pmd_glue/memif_pages.h"

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <fstream>
#include <rte_alarm.h>
#include <string>
#include <sys/mman.h>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

/// The driver has no call that names its regions. They are unmapped only on the thread that runs this.
void touch_memif_regions(void* /*unused*/) {
    const auto page = ::sysconf(_SC_PAGESIZE);
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        void* first = nullptr;
        void* last = nullptr;
        if (line.find(" /memfd:memif_region_") == std::string::npos ||
            std::sscanf(line.c_str(), "%p-%p", &first, &last) != 2) {
            continue;
        }
        auto* const begin = static_cast<char*>(first);
        const std::ptrdiff_t length = static_cast<char*>(last) - begin;
        // Linux before 5.14 does not know this call. After any other refusal a load could raise SIGBUS.
        if (::madvise(begin, static_cast<std::size_t>(length), MADV_POPULATE_WRITE) != 0 && errno != EINVAL) {
            continue;
        }
        // A virtual machine may have tables of its own, which only an access fills.
        for (std::ptrdiff_t at = 0; at < length; at += page) {
            (void)*static_cast<volatile char*>(begin + at);
        }
    }
}

}  // namespace

void touch_memif_pages() {
    constexpr int kSoon_us = 1;
    (void)::rte_eal_alarm_set(kSoon_us, touch_memif_regions, nullptr);
}

}  // namespace fulmar::pmd_glue
