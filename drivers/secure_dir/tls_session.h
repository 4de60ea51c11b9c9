/// TLS 1.3 over memory BIOs, with a certificate at each end.
/// threads: one at a time.
#pragma once

#include <memory>

#include "drivers/secure_dir/openssl_handles.h"
#include "secure/crypto.h"

namespace fulmar::drivers::openssl {

/// Returns a context for links that has no key and trusts nobody yet, or null.
[[nodiscard]] Context make_link_context();
/// Returns null if OpenSSL has failed.
[[nodiscard]] std::unique_ptr<secure::TlsSession> begin_session(SSL_CTX& context, bool is_server);

}  // namespace fulmar::drivers::openssl
