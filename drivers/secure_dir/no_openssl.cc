// openssl.h and crypto_choice.h for a build without OpenSSL. A driver then refuses every secure-dir.
#include <cstdlib>

#include "drivers/secure_dir/crypto_choice.h"
#include "drivers/secure_dir/openssl.h"

namespace fulmar::drivers {

// Nobody has a use for it without credentials.
CryptoChoice choose_crypto(CipherWish /*wish*/) {
    std::abort();
}

Result<std::shared_ptr<const secure::Credentials>> make_credentials(const PemFiles& /*files*/) {
    return fail(ErrorCode::kNotSupported,
        "key.pem: a secure-dir needs OpenSSL, and this Fulmar was built without it: install the headers of "
        "OpenSSL 3 (libssl-dev), and build it again");
}

}  // namespace fulmar::drivers
