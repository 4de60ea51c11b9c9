#include "drivers/secure_dir/crypto_choice.h"

#include <algorithm>
#include <array>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <vector>

#include "drivers/secure_dir/ipsec_mb.h"
#include "drivers/secure_dir/openssl.h"

namespace fulmar::drivers {
namespace {

/// The library has other code for short packets, for whole blocks, and for long runs of them.
constexpr std::array<std::size_t, 12> kCheckedLengths{0, 1, 15, 16, 32, 64, 127, 256, 289, 768, 1408, 8961};

/// Whether `tried` seals as `trusted` does, opens that, and refuses it with a changed bit.
bool seals_alike(secure::Crypto& tried, secure::Crypto& trusted) {
    std::array<std::byte, secure::kSecretBytes> secret{};
    std::vector<std::byte> bytes(kCheckedLengths.back());
    trusted.random(secret);
    trusted.random(bytes);
    const auto cipher = tried.cipher(secret);
    const auto reference = trusted.cipher(secret);
    const auto covered = secure::Bytes(bytes).last(10);
    return cipher != nullptr && reference != nullptr &&
           std::ranges::all_of(kCheckedLengths, [&](std::size_t length) {
               const auto plain = secure::Bytes(bytes).first(length);
               std::vector<std::byte> sealed(length + secure::kTagBytes);
               std::vector<std::byte> expected = sealed;
               std::vector<std::byte> opened = sealed;
               const std::uint64_t counter = length;
               const bool agrees = reference->seal(counter, covered, plain, expected.data()) &&
                                   cipher->seal(counter, covered, plain, sealed.data()) &&
                                   sealed == expected &&
                                   cipher->open(counter, covered, sealed, opened.data()) &&
                                   std::equal(plain.begin(), plain.end(), opened.begin());
               sealed[length / 2] ^= std::byte{1};
               return agrees && !cipher->open(counter, covered, sealed, opened.data());
           });
}

std::string openssl_text() {
    return std::string("OpenSSL ") + OpenSSL_version(OPENSSL_VERSION_STRING);
}

CryptoChoice fastest() {
    secure::Crypto& openssl = openssl_crypto();
    if (EVP_default_properties_is_fips_enabled(nullptr) == 1) {
        return {.crypto = &openssl, .text = openssl_text() + ", because it is configured for FIPS"};
    }
    const Result<IpsecMb> loaded = load_ipsec_mb(openssl);
    if (loaded && seals_alike(*loaded->crypto, openssl)) {
        return {.crypto = loaded->crypto, .text = "intel-ipsec-mb " + loaded->version};
    }
    const std::string why =
        loaded ? "intel-ipsec-mb has failed its check: install it again" : loaded.error().message;
    return {.crypto = &openssl,
        .is_fallback = true,
        .has_failed_check = loaded.has_value(),
        .text = openssl_text() + ", which is slower, because " + why};
}

}  // namespace

CryptoChoice choose_crypto(CipherWish wish) {
    if (wish == CipherWish::kOpenssl) {
        return {.crypto = &openssl_crypto(), .text = openssl_text() + ", as secure-cipher asks"};
    }
    static const CryptoChoice chosen = fastest();
    return chosen;
}

}  // namespace fulmar::drivers
