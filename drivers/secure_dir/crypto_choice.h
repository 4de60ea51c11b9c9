/// Chooses the library that seals datagrams (lib/decisions/0134). Both write the same bytes.
/// threads: any.
#pragma once

#include <cstdint>
#include <string>

#include "secure/crypto.h"

namespace fulmar::drivers {

enum class CipherWish : std::uint8_t { kAuto, kOpenssl };

struct CryptoChoice {
    secure::Crypto* crypto = nullptr;  ///< It lives as long as the process.
    bool is_fallback = false;          ///< It is OpenSSL, although nobody has asked for that.
    bool has_failed_check = false;     ///< intel-ipsec-mb is there, and computes something else.
    std::string text;                  ///< the library, and why it was chosen
};

/// With kAuto it takes intel-ipsec-mb, if that loads and agrees with OpenSSL.
[[nodiscard]] CryptoChoice choose_crypto(CipherWish wish);

}  // namespace fulmar::drivers
