#include "drivers/status_server/tls_server.h"

#include <array>
#include <openssl/x509v3.h>

#include "drivers/secure_dir/certificates.h"

namespace fulmar::drivers {
namespace {

/// Returns whether it has its key, and a client that trusts the authorities accepts it now.
bool is_sound_for_servers(const PemFiles& files) {
    const auto key = openssl::read_key(files.key);
    const auto chain = openssl::read_certificates(files.certificate);
    const auto authorities = openssl::read_certificates(files.authority);
    const std::unique_ptr<X509_STORE, openssl::Free<X509_STORE_free>> store(X509_STORE_new());
    const auto free_list = [](STACK_OF(X509) * list) { sk_X509_free(list); };
    const std::unique_ptr<STACK_OF(X509), decltype(free_list)> given(sk_X509_new_null());
    const std::unique_ptr<X509_STORE_CTX, openssl::Free<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
    if (!key || !chain || !authorities || !store || !given || !check) {
        return false;
    }
    for (const openssl::Cert& each : *authorities) {
        (void)X509_STORE_add_cert(store.get(), each.get());
    }
    for (const openssl::Cert& each : *chain) {
        sk_X509_push(given.get(), each.get());
    }
    const bool is_sound =
        X509_check_private_key(chain->front().get(), key->get()) == 1 &&
        X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
        X509_STORE_CTX_init(check.get(), store.get(), chain->front().get(), given.get()) == 1 &&
        X509_STORE_CTX_set_purpose(check.get(), X509_PURPOSE_SSL_SERVER) == 1 &&
        X509_verify_cert(check.get()) == 1;
    ERR_clear_error();
    return is_sound;
}

Result<std::shared_ptr<const TlsServer>> server_with(const PemFiles& files) {
    FULMAR_TRY(key, openssl::read_key(files.key));
    FULMAR_TRY(chain, openssl::read_certificates(files.certificate));
    openssl::Context context(SSL_CTX_new(TLS_server_method()));
    SSL_CTX* made = context.get();
    bool is_made = made != nullptr && SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) == 1 &&
                   SSL_CTX_set_num_tickets(made, 0) == 1 &&
                   SSL_CTX_use_certificate(made, chain.front().get()) == 1 &&
                   SSL_CTX_use_PrivateKey(made, key.get()) == 1;
    for (std::size_t i = 1; i < chain.size(); ++i) {
        is_made = is_made && SSL_CTX_add1_chain_cert(made, chain[i].get()) == 1;
    }
    if (!is_made) {
        return fail(ErrorCode::kGeneric,
            "certificate.pem: OpenSSL cannot serve it (" + openssl::take_error() + "): check openssl.cnf");
    }
    SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
    return std::make_shared<const TlsServer>(std::move(context));
}

}  // namespace

bool TlsStream::receive(std::string_view bytes, std::string& text, std::string& wire) {
    SSL* ssl = connection_.get();
    ERR_clear_error();
    std::size_t length = 0;
    if (BIO_write_ex(SSL_get_rbio(ssl), bytes.data(), bytes.size(), &length) != 1) {
        return false;
    }
    std::array<char, 4096> chunk;
    while (SSL_read_ex(ssl, chunk.data(), chunk.size(), &length) == 1) {
        text.append(chunk.data(), length);
    }
    const bool goes_on = SSL_get_error(ssl, 0) == SSL_ERROR_WANT_READ;
    take_output(wire);
    return goes_on;
}

void TlsStream::finish(std::string_view text, std::string& wire) {
    std::size_t length = 0;
    if (SSL_write_ex(connection_.get(), text.data(), text.size(), &length) == 1) {
        (void)SSL_shutdown(connection_.get());
    }
    take_output(wire);
}

void TlsStream::take_output(std::string& wire) {
    BIO* output = SSL_get_wbio(connection_.get());
    const std::size_t before = wire.size();
    wire.resize(before + BIO_ctrl_pending(output));
    std::size_t length = 0;
    (void)BIO_read_ex(output, wire.data() + before, wire.size() - before, &length);
    wire.resize(before + length);
}

Result<std::shared_ptr<const TlsServer>> TlsServer::create(const PemFiles& link, const PemFiles& page) {
    FULMAR_TRY_VOID(make_credentials(link));
    if (!page.certificate.empty() && is_sound_for_servers(page)) {
        if (auto server = server_with(page)) {
            return server;
        }
    }
    return server_with(link);
}

std::unique_ptr<TlsStream> TlsServer::accept() const {
    openssl::Connection connection(SSL_new(context_.get()));
    openssl::Bio in(BIO_new(BIO_s_mem()));
    openssl::Bio out(BIO_new(BIO_s_mem()));
    if (connection == nullptr || in == nullptr || out == nullptr) {
        return nullptr;
    }
    SSL_set_bio(connection.get(), in.release(), out.release());
    SSL_set_accept_state(connection.get());
    return std::make_unique<TlsStream>(std::move(connection));
}

}  // namespace fulmar::drivers
