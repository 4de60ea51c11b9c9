/// Finds the parts of a file that have never reached its disk.
/// threads: any.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

namespace fulmar::drivers {

/// Returns how many of these bytes, from the first on, have no written block. It is 0 if that is unknown.
[[nodiscard]] inline std::uint64_t unwritten_length(int fd, std::uint64_t offset, std::uint64_t length) {
    alignas(fiemap) std::array<std::byte, sizeof(fiemap) + sizeof(fiemap_extent)> memory{};
    auto* map = reinterpret_cast<fiemap*>(memory.data());
    map->fm_start = offset;
    map->fm_length = length;
    map->fm_flags = FIEMAP_FLAG_SYNC;  // What only waits in the cache does not count.
    map->fm_extent_count = 1;
    struct stat facts {};
    if (::fstat(fd, &facts) != 0 || ::ioctl(fd, FS_IOC_FIEMAP, map) != 0 || map->fm_mapped_extents == 0) {
        return 0;
    }
    const fiemap_extent& extent = map->fm_extents[0];
    const std::uint64_t end = std::min<std::uint64_t>(
        extent.fe_logical + extent.fe_length, static_cast<std::uint64_t>(facts.st_size));
    const bool is_unwritten = (extent.fe_flags & FIEMAP_EXTENT_DELALLOC) != 0;
    return is_unwritten && extent.fe_logical <= offset && offset < end ? std::min(length, end - offset) : 0;
}

}  // namespace fulmar::drivers
