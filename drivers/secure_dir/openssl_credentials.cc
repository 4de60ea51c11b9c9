// Checks a driver's own files as a peer would, and makes the context of its handshakes.
#include <algorithm>
#include <array>
#include <openssl/x509v3.h>
#include <utility>
#include <vector>

#include "drivers/secure_dir/certificates.h"
#include "drivers/secure_dir/openssl.h"
#include "drivers/secure_dir/tls_session.h"

namespace fulmar::drivers {
namespace {

using openssl::Cert;
using Store = std::unique_ptr<X509_STORE, openssl::Free<X509_STORE_free>>;

/// With the rest of its flight it must fit into a handshake.  units: bytes
constexpr int kChainBytesMax = 24 * 1024;

struct OpensslCredentials final : secure::Credentials {
    [[nodiscard]] const secure::Certificate& own() const override { return certificate; }
    [[nodiscard]] const std::vector<std::string>& authorities() const override { return trusted; }
    [[nodiscard]] std::unique_ptr<secure::TlsSession> begin(bool is_server) const override {
        return openssl::begin_session(*context, is_server);
    }

    openssl::Context context = openssl::make_link_context();
    secure::Certificate certificate;
    std::vector<std::string> trusted;
};

Unexpected<Error> wrong_file(std::string_view file, const std::string& why) {
    return fail(ErrorCode::kGeneric, std::string(file) + ": " + why);
}

template <class T>
Result<T> from_file(std::string_view file, Result<T> read) {
    return read ? std::move(read) : wrong_file(file, read.error().message);
}

Unexpected<Error> wrong_certificate(const secure::Refusal& refusal) {
    switch (refusal.reason) {
        case secure::LinkRefusal::kExpired:
            return wrong_file("certificate.pem",
                refusal.detail +
                    ": set the clock, or get a new one from `fulmar secure renew` or your own authority");
        case secure::LinkRefusal::kForeign:
            return wrong_file("certificate.pem",
                "no authority in authority.pem has issued it: add that one there, or append the intermediate "
                "authorities to certificate.pem");
        default:
            return wrong_file("certificate.pem",
                "it is not usable (" + refusal.detail + "): issue one for both TLS clients and servers");
    }
}

/// Fills in the certificate.
Status verify_own_chain(const std::vector<Cert>& chain, X509_STORE& store, OpensslCredentials& made) {
    const auto free_list = [](STACK_OF(X509) * list) { sk_X509_free(list); };
    const std::unique_ptr<STACK_OF(X509), decltype(free_list)> given(sk_X509_new_null());
    for (const Cert& each : chain) {
        sk_X509_push(given.get(), each.get());
    }
    for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
        const std::unique_ptr<X509_STORE_CTX, openssl::Free<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
        if (check == nullptr ||
            X509_STORE_CTX_init(check.get(), &store, chain.front().get(), given.get()) != 1 ||
            X509_STORE_CTX_set_purpose(check.get(), purpose) != 1) {
            return wrong_file("certificate.pem", openssl::take_error());
        }
        X509_VERIFY_PARAM_set_auth_level(
            X509_STORE_CTX_get0_param(check.get()), SSL_CTX_get_security_level(made.context.get()));
        if (X509_verify_cert(check.get()) != 1) {
            ERR_clear_error();
            return wrong_certificate(openssl::refusal_of(*check));
        }
        auto described = openssl::describe(*X509_STORE_CTX_get0_chain(check.get()));
        if (!described) {
            return wrong_file("certificate.pem", openssl::take_error());
        }
        made.certificate = *std::move(described);
    }
    return Done{};
}

Status use_chain(SSL_CTX& context, const std::vector<Cert>& chain, EVP_PKEY& key) {
    int length = 0;
    for (const Cert& each : chain) {
        length += i2d_X509(each.get(), nullptr);
        const bool is_taken = each == chain.front() ? SSL_CTX_use_certificate(&context, each.get()) == 1
                                                    : SSL_CTX_add1_chain_cert(&context, each.get()) == 1;
        if (!is_taken) {
            return wrong_file("certificate.pem",
                "OpenSSL refuses it (" + openssl::take_error() + "): issue one with a P-256 key");
        }
    }
    if (length > kChainBytesMax) {
        return wrong_file("certificate.pem",
            "its certificates have more than 24 KiB: keep only the driver's own and those above it");
    }
    if (SSL_CTX_use_PrivateKey(&context, &key) != 1) {
        return wrong_file("key.pem", "OpenSSL refuses it (" + openssl::take_error() + "): use a P-256 key");
    }
    return Done{};
}

/// OpenSSL loads keys that TLS 1.3 cannot use, such as those on secp256k1. Only a handshake shows that.
Status check_handshake(const secure::Credentials& credentials) {
    const std::array ends{credentials.begin(false), credentials.begin(true)};
    std::vector<std::byte> flight;
    for (std::size_t turn = 0; ends[0] != nullptr && ends[1] != nullptr && (turn == 0 || !flight.empty());
         ++turn) {
        secure::TlsSession& end = *ends[turn % 2];
        end.receive(std::exchange(flight, {}));
        end.take_output(flight);
        if (const auto& refusal = end.failure()) {
            return wrong_file(
                "certificate.pem", "a TLS 1.3 handshake with it fails (" + refusal->detail +
                                       "): issue one with a P-256 key that may sign, and check openssl.cnf");
        }
    }
    return Done{};
}

}  // namespace

Result<std::shared_ptr<const secure::Credentials>> make_credentials(const PemFiles& files) {
    FULMAR_TRY(key, from_file("key.pem", openssl::read_key(files.key)));
    FULMAR_TRY(chain, from_file("certificate.pem", openssl::read_certificates(files.certificate)));
    FULMAR_TRY(authorities, from_file("authority.pem", openssl::read_certificates(files.authority)));
    if (X509_check_private_key(chain.front().get(), key.get()) != 1) {
        ERR_clear_error();
        return wrong_file("key.pem",
            "it is not the key of the first certificate in certificate.pem: copy both files again");
    }
    if (!openssl::name_of(*chain.front())) {
        return wrong_file("certificate.pem",
            "it must have exactly one DNS name, without a wildcard: issue it with subjectAltName=DNS:NAME");
    }
    auto made = std::make_shared<OpensslCredentials>();
    // The store is a new one, so it has none of the system's authorities. Any certificate in it ends a chain.
    const Store store(X509_STORE_new());
    bool is_made = made->context != nullptr && store != nullptr &&
                   X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
                   SSL_CTX_set1_verify_cert_store(made->context.get(), store.get()) == 1;
    for (const Cert& authority : authorities) {
        is_made = is_made && X509_STORE_add_cert(store.get(), authority.get()) == 1;
        made->trusted.push_back(openssl::fingerprint_of(*authority));
    }
    if (!is_made) {
        return fail(ErrorCode::kGeneric,
            "OpenSSL offers no TLS 1.3 (" + openssl::take_error() + "): check openssl.cnf");
    }
    FULMAR_TRY_VOID(verify_own_chain(chain, *store, *made));
    FULMAR_TRY_VOID(use_chain(*made->context, chain, *key));
    FULMAR_TRY_VOID(check_handshake(*made));
    std::ranges::sort(made->trusted);
    made->trusted.erase(std::unique(made->trusted.begin(), made->trusted.end()), made->trusted.end());
    return std::shared_ptr<const secure::Credentials>(std::move(made));
}

}  // namespace fulmar::drivers
