/// Message authentication codes under one key, ready to be used many times. Nothing is allocated.
/// threads: values.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <sodium/crypto_auth_hmacsha256.h>
#include <span>

namespace fulmar::cluster {

inline constexpr std::size_t kSecretBytes = 32;
using Secret = std::array<std::byte, kSecretBytes>;

/// As many of the code's bytes as travel.
inline constexpr std::size_t kMacBytes = 16;

/// HMAC-SHA-256. What the key adds to the digest's state is kept, so that a short message costs the digest of
/// itself and of one block more.
/// source: RFC 2104; FIPS 180-4.
class MacKey {
  public:
    using Code = std::array<std::byte, 32>;

    explicit MacKey(const Secret& secret);

    [[nodiscard]] Code sign(std::span<const std::byte> message) const;
    /// Puts the first kMacBytes of the code there.
    void sign(std::span<const std::byte> message, std::span<std::byte, kMacBytes> mac) const;
    /// Takes the same time wherever they differ.
    [[nodiscard]] bool is_signed(
        std::span<const std::byte> message, std::span<const std::byte, kMacBytes> mac) const;

  private:
    crypto_auth_hmacsha256_state keyed_{};
};

/// SipHash-2-4 with 128 bits of output. It is several times faster than MacKey.
class ShortMacKey {
  public:
    /// Takes the first half of the secret.
    explicit ShortMacKey(const Secret& secret);

    void sign(std::span<const std::byte> message, std::span<std::byte, kMacBytes> mac) const;
    /// Takes the same time wherever they differ.
    [[nodiscard]] bool is_signed(
        std::span<const std::byte> message, std::span<const std::byte, kMacBytes> mac) const;

  private:
    std::array<unsigned char, kSecretBytes / 2> key_{};
};

/// Stands in for a key between members that have none. Its code is the same for every message, so it tells
/// sessions apart and authenticates nothing.
class SessionTag {
  public:
    explicit SessionTag(const Secret& secret) { std::copy_n(secret.begin(), tag_.size(), tag_.begin()); }

    void sign(std::span<const std::byte> /*message*/, std::span<std::byte, kMacBytes> mac) const {
        std::memcpy(mac.data(), tag_.data(), kMacBytes);
    }
    [[nodiscard]] bool is_signed(
        std::span<const std::byte> /*message*/, std::span<const std::byte, kMacBytes> mac) const {
        return std::memcmp(mac.data(), tag_.data(), kMacBytes) == 0;
    }

  private:
    std::array<std::byte, kMacBytes> tag_{};
};

}  // namespace fulmar::cluster
