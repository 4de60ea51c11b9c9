/// The PEM files of a `secure-dir`: credentials or an error of one line. The input is each of the three
/// files. The corpus has no key, so the target makes one, and also reads the certificates alone.
#include <openssl/pem.h>

#include "drivers/secure_dir/certificates.h"
#include "drivers/secure_dir/openssl.h"
#include "fuzz.h"
#include "port/peer_rule.h"

namespace pem_fuzz {
namespace {

namespace openssl = fulmar::drivers::openssl;

std::string make_key() {
    const openssl::Key key(EVP_EC_gen("P-256"));
    const openssl::Bio text(BIO_new(BIO_s_mem()));
    FUZZ_CHECK(PEM_write_bio_PrivateKey(text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1);
    std::string pem(BIO_ctrl_pending(text.get()), '\0');
    FUZZ_CHECK(BIO_read(text.get(), pem.data(), static_cast<int>(pem.size())) > 0);
    return pem;
}

}  // namespace

FUZZ_TARGET(pem)(const std::uint8_t* data, std::size_t size) {
    static const std::string key = make_key();
    const std::string text(std::string_view(reinterpret_cast<const char*>(data), size));
    for (const std::string& each : {text, key}) {
        const auto made = fulmar::drivers::make_credentials({each, text, text});
        FUZZ_CHECK(made || (made.error().message.find(".pem: ") != std::string::npos &&
                               made.error().message.find('\n') == std::string::npos));
    }
    if (const auto certificates = openssl::read_certificates(text)) {
        for (const openssl::Cert& each : *certificates) {
            const auto name = openssl::name_of(*each);
            FUZZ_CHECK(!name || fulmar::port::is_peer_name(*name));
            FUZZ_CHECK(openssl::fingerprint_of(*each).size() == 64);
            (void)openssl::expiry_of(*each);
        }
    }
    return 0;
}

}  // namespace pem_fuzz
