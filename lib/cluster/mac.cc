#include "cluster/mac.h"

#include <algorithm>
#include <cstring>
#include <openssl/crypto.h>
#include <sodium/crypto_shorthash_siphash24.h>

namespace fulmar::cluster {

// libsodium's HMAC and SipHash each have one implementation and no global state. So they cannot fail, and do
// not depend on sodium_init().

MacKey::MacKey(const Secret& secret) {
    (void)crypto_auth_hmacsha256_init(
        &keyed_, reinterpret_cast<const unsigned char*>(secret.data()), secret.size());
}

MacKey::Code MacKey::sign(std::span<const std::byte> message) const {
    static_assert(sizeof(Code) == crypto_auth_hmacsha256_BYTES);
    crypto_auth_hmacsha256_state state = keyed_;
    Code code;
    (void)crypto_auth_hmacsha256_update(
        &state, reinterpret_cast<const unsigned char*>(message.data()), message.size());
    (void)crypto_auth_hmacsha256_final(&state, reinterpret_cast<unsigned char*>(code.data()));
    return code;
}

void MacKey::sign(std::span<const std::byte> message, std::span<std::byte, kMacBytes> mac) const {
    const Code code = sign(message);
    std::copy_n(code.begin(), kMacBytes, mac.begin());
}

bool MacKey::is_signed(std::span<const std::byte> message, std::span<const std::byte, kMacBytes> mac) const {
    return CRYPTO_memcmp(sign(message).data(), mac.data(), kMacBytes) == 0;
}

ShortMacKey::ShortMacKey(const Secret& secret) {
    static_assert(sizeof key_ == crypto_shorthash_siphashx24_KEYBYTES);
    std::memcpy(key_.data(), secret.data(), key_.size());
}

void ShortMacKey::sign(std::span<const std::byte> message, std::span<std::byte, kMacBytes> mac) const {
    static_assert(kMacBytes == crypto_shorthash_siphashx24_BYTES);
    (void)crypto_shorthash_siphashx24(reinterpret_cast<unsigned char*>(mac.data()),
        reinterpret_cast<const unsigned char*>(message.data()), message.size(), key_.data());
}

bool ShortMacKey::is_signed(
    std::span<const std::byte> message, std::span<const std::byte, kMacBytes> mac) const {
    std::array<std::byte, kMacBytes> right;
    sign(message, right);
    return CRYPTO_memcmp(right.data(), mac.data(), kMacBytes) == 0;
}

}  // namespace fulmar::cluster
