#include "drivers/memory_map/transparent_pages.h"

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <string>
#include <sys/mman.h>
#include <unistd.h>

#include "base/bytes.h"

namespace fulmar::drivers {
namespace {

constexpr std::size_t kTransparentPage = std::size_t{2} << 20;
/// A collapse waits for work on other cores, which takes longer than filling a short file with small pages.
constexpr std::size_t kCollapsedMin = 8 * kTransparentPage;
/// MADV_COLLAPSE, which the C library of Debian 12 does not name yet.
constexpr int kCollapse = 25;

/// The kernel would collapse pages whatever this setting says.
bool are_transparent_pages_allowed() {
    std::ifstream file("/sys/kernel/mm/transparent_hugepage/enabled");
    std::string modes;
    return std::getline(file, modes) && modes.find("[never]") == std::string::npos;
}

void collapse(std::byte* address, std::size_t length) {
    if (::madvise(address, length, kCollapse) == 0) {
        return;
    }
    // Linux 6.1 may report EINVAL for a page that it has collapsed, and leaves the rest of the range then.
    for (std::size_t offset = 0; offset < length && errno != ENOMEM; offset += kTransparentPage) {
        (void)::madvise(address + offset, kTransparentPage, kCollapse);
    }
}

}  // namespace

void* map_aligned(int fd, std::size_t length, int protection, int flags) {
    void* hint = nullptr;
    if (length >= kTransparentPage) {
        // Another thread may take the range that is found here. The kernel then chooses another address.
        const std::size_t room = length + kTransparentPage;
        void* const free =
            ::mmap(nullptr, room, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (free != MAP_FAILED) {
            const auto address = reinterpret_cast<std::uintptr_t>(free);
            hint = static_cast<std::byte*>(free) + (base::align_up(address, kTransparentPage) - address);
            (void)::munmap(free, room);
        }
    }
    return ::mmap(hint, length, protection, flags, fd, 0);
}

void take_transparent_pages(int fd, std::size_t length) {
    const std::size_t whole = length - length % kTransparentPage;
    if (whole < kCollapsedMin || !are_transparent_pages_allowed()) {
        return;
    }
    // The kernel collapses only ranges that have a page.
    for (std::size_t offset = 0; offset < whole; offset += kTransparentPage) {
        if (::pwrite(fd, "", 1, static_cast<off_t>(offset)) != 1) {
            return;  // The caller reserves the file's space next, and reports what is lacking.
        }
    }
    void* const address = map_aligned(fd, whole, PROT_READ | PROT_WRITE, MAP_SHARED);
    if (address != MAP_FAILED) {
        collapse(static_cast<std::byte*>(address), whole);
        (void)::munmap(address, whole);
    }
}

}  // namespace fulmar::drivers
