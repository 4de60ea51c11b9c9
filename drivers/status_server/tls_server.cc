#include "drivers/status_server/tls_server.h"

#include <array>

#include "drivers/secure_dir/certificates.h"

namespace fulmar::drivers {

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

Result<std::shared_ptr<const TlsServer>> TlsServer::create(const PemFiles& files) {
    FULMAR_TRY_VOID(make_credentials(files));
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
