/// Puts files of a tmpfs on transparent hugepages, without a mount option or a reserved pool.
///
/// A log on such pages is created and freed much faster, and walking through it misses the TLB far less
/// often. The file's length and content stay the same, so clients of any make map it as before.
/// threads: any; calls may block while the kernel compacts memory.  source: MADV_COLLAPSE, since Linux 6.1.
#pragma once

#include <cstddef>

namespace fulmar::drivers {

/// Maps a file as mmap() does, at an address where the kernel can map its hugepages whole.
[[nodiscard]] void* map_aligned(int fd, std::size_t length, int protection, int flags);

/// Gives a new, empty file of 16 MiB or more as many hugepages as fit into it and as the kernel finds. The
/// rest of the file stays a hole. Nothing happens on a machine whose administrator has set transparent
/// hugepages to `never`.
void take_transparent_pages(int fd, std::size_t length);

}  // namespace fulmar::drivers
