/// Copying payloads of the sizes that dominate: a few overlapping moves instead of a call.
/// threads: none of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>

namespace fulmar::term::detail {

template <std::size_t kBytes>
inline void copy_ends(std::byte* to, const std::byte* from, std::size_t length) {
    // The two ends overlap, so they cover each length from kBytes to twice that.
    std::memcpy(to, from, kBytes);
    std::memcpy(to + length - kBytes, from + length - kBytes, kBytes);
}

/// memcpy into a log, which also fetches the memory of later frames.
void copy_long(std::byte* to, const std::byte* from, std::size_t length);

/// memcpy into a log, with the short lengths inline. The ranges must not overlap.
inline void copy_payload(std::byte* to, const std::byte* from, std::size_t length) {
    if (length > 64) {
        copy_long(to, from, length);
    } else if (length >= 32) {
        copy_ends<32>(to, from, length);
    } else if (length >= 16) {
        copy_ends<16>(to, from, length);
    } else if (length >= 8) {
        copy_ends<8>(to, from, length);
    } else if (length >= 4) {
        copy_ends<4>(to, from, length);
    } else if (length >= 2) {
        copy_ends<2>(to, from, length);
    } else if (length == 1) {
        *to = *from;
    }
}

/// Fetches memory that a later frame will be written to. A log is larger than the caches, and a store that
/// misses them holds up all stores behind it. A prefetch beyond the mapping does not fault.
inline void prefetch_ahead(const std::byte* end) {
    constexpr std::size_t kDistance = 512;
    __builtin_prefetch(end + kDistance, 1);
}

}  // namespace fulmar::term::detail
