/// Sealed links' cryptography, by OpenSSL.
/// threads: any.
#pragma once

#include <memory>
#include <string>

#include "fulmar/result.h"
#include "secure/crypto.h"

namespace fulmar::drivers {

[[nodiscard]] secure::Crypto& openssl_crypto();

/// The texts of a secure-dir's key.pem, certificate.pem and authority.pem.
struct PemFiles {
    std::string key;
    std::string certificate;  ///< the driver's own, and then intermediate authorities
    std::string authority;    ///< one or more

    bool operator==(const PemFiles&) const = default;
};

/// The certificate must match the key, be valid now, come from one of the authorities, and
/// work in a handshake.
/// errors: kGeneric, one line that names the file without its folder.
[[nodiscard]] Result<std::shared_ptr<const secure::Credentials>> make_credentials(const PemFiles& files);

}  // namespace fulmar::drivers
