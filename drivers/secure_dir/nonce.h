/// The nonce and the pointer casts that both ciphers use.
/// threads: pure functions.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "secure/crypto.h"

namespace fulmar::drivers {

using Iv = std::array<std::byte, secure::kIvBytes>;

/// The IV xor the counter, which is big-endian and padded on the left.
[[nodiscard]] inline Iv nonce_of(const Iv& iv, std::uint64_t counter) {
    constexpr std::size_t kCounterAt = secure::kIvBytes - sizeof counter;
    Iv nonce = iv;
    base::store_le(nonce.data(), kCounterAt,
        base::load_le<std::uint64_t>(iv.data(), kCounterAt) ^ std::byteswap(counter));
    return nonce;
}

[[nodiscard]] inline const unsigned char* as_input(const std::byte* bytes) {
    return reinterpret_cast<const unsigned char*>(bytes);
}
[[nodiscard]] inline unsigned char* as_output(std::byte* bytes) {
    return reinterpret_cast<unsigned char*>(bytes);
}

}  // namespace fulmar::drivers
