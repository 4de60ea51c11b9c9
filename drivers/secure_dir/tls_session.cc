// source: RFC 8446; OpenSSL's SSL_CTX_set_verify(3), SSL_get_error(3) and SSL_CTX_set_alpn_select_cb(3).
#include "drivers/secure_dir/tls_session.h"

#include <algorithm>
#include <array>
#include <openssl/x509v3.h>
#include <string>
#include <utility>

#include "drivers/secure_dir/certificates.h"
#include "secure/format.h"

namespace fulmar::drivers::openssl {
namespace {

using secure::Bytes;
using secure::LinkRefusal;
using secure::Refusal;

/// The list of protocols as ALPN writes it: a length, and then the name.
constexpr auto kAlpnList = [] {
    std::array<unsigned char, 1 + secure::kAlpnName.size()> list{secure::kAlpnName.size()};
    std::ranges::copy(secure::kAlpnName, list.begin() + 1);
    return list;
}();

/// 112 bits: no RSA below 2,048 bits, and no signature with MD5 or SHA-1.
constexpr int kSecurityLevelMin = 2;

/// Returns what OpenSSL lets pass in a driver's certificate, but a link does not. It is empty if all is well.
std::string_view flaw_of(X509& leaf) {
    if (!name_of(leaf)) {
        return "it has not exactly one DNS name";
    }
    // source: RFC 8446, 4.4.2.2. Without the extension, all bits are set.
    return (X509_get_key_usage(&leaf) & KU_DIGITAL_SIGNATURE) == 0 ? "its keyUsage lacks digitalSignature"
                                                                   : "";
}

LinkRefusal reason_of_alert(int alert) {
    switch (alert) {
        case SSL_AD_CERTIFICATE_REQUIRED: return LinkRefusal::kNoCertificate;
        case SSL_AD_UNKNOWN_CA: return LinkRefusal::kForeign;
        case SSL_AD_CERTIFICATE_EXPIRED: return LinkRefusal::kExpired;
        case SSL_AD_BAD_CERTIFICATE:
        case SSL_AD_UNSUPPORTED_CERTIFICATE:
        case SSL_AD_CERTIFICATE_UNKNOWN: return LinkRefusal::kBadCertificate;
        default: return LinkRefusal::kHandshake;
    }
}

class Session final : public secure::TlsSession {
  public:
    explicit Session(Connection connection) : connection_(std::move(connection)) {
        SSL_set_app_data(connection_.get(), this);
    }

    void receive(Bytes bytes) override {
        if (failure_) {
            return;
        }
        ERR_clear_error();
        std::size_t length = 0;
        if (!bytes.empty() && BIO_write_ex(SSL_get_rbio(ssl()), bytes.data(), bytes.size(), &length) != 1) {
            failure_ = {.detail = take_error()};
            return;
        }
        if (!peer_ && succeeds(SSL_do_handshake(ssl()))) {
            on_complete();
        }
        ERR_clear_error();
        std::array<std::byte, 256> chunk;
        while (peer_ && succeeds(SSL_read_ex(ssl(), chunk.data(), chunk.size(), &length))) {
            input_.insert(input_.end(), chunk.begin(), chunk.begin() + length);
        }
    }

    void take_output(std::vector<std::byte>& out) override {
        const std::size_t before = out.size();
        out.resize(before + BIO_ctrl_pending(SSL_get_wbio(ssl())));
        std::size_t length = 0;
        if (out.size() > before) {
            (void)BIO_read_ex(SSL_get_wbio(ssl()), out.data() + before, out.size() - before, &length);
        }
        out.resize(before + length);
    }

    [[nodiscard]] const std::optional<Refusal>& failure() const override { return failure_; }
    [[nodiscard]] const std::optional<secure::Certificate>& peer() const override { return peer_; }

    void write(Bytes bytes) override {
        ERR_clear_error();
        std::size_t length = 0;
        (void)succeeds(SSL_write_ex(ssl(), bytes.data(), bytes.size(), &length));
    }
    void take_input(std::vector<std::byte>& out) override {
        out.insert(out.end(), input_.begin(), input_.end());
        input_.clear();
    }
    bool export_secrets(std::string_view label, std::span<std::byte> out) override {
        return SSL_export_keying_material(ssl(), reinterpret_cast<unsigned char*>(out.data()), out.size(),
                   label.data(), label.size(), nullptr, 0, 0) == 1;
    }

    /// OpenSSL calls it for each certificate of the peer's chain. It never turns a failure into a success.
    static int on_verify(int is_valid, X509_STORE_CTX* verification) {
        const std::string flaw(flaw_of(*X509_STORE_CTX_get0_cert(verification)));
        if (is_valid == 1 && flaw.empty()) {
            return 1;
        }
        const auto* ssl =
            static_cast<SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
        const Refusal refusal =
            is_valid == 1 ? Refusal{LinkRefusal::kBadCertificate, "", flaw} : refusal_of(*verification);
        static_cast<Session*>(SSL_get_app_data(ssl))->failure_ = refusal;
        // The error chooses the alert, by which the peer learns the reason.
        X509_STORE_CTX_set_error(
            verification, refusal.reason == LinkRefusal::kExpired   ? X509_V_ERR_CERT_HAS_EXPIRED
                          : refusal.reason == LinkRefusal::kForeign ? X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT
                                                                    : X509_V_ERR_CERT_REJECTED);
        return 0;
    }

  private:
    [[nodiscard]] SSL* ssl() const { return connection_.get(); }

    /// Returns false if the call needs more bytes, or has failed.
    bool succeeds(int result) {
        if (result == 1) {
            return true;
        }
        const int error = SSL_get_error(ssl(), result);
        // A peer may send close_notify right after its greeting, and the greeting stays valid.
        const bool is_closed = error == SSL_ERROR_ZERO_RETURN && peer_;
        if (error != SSL_ERROR_WANT_READ && !is_closed && !failure_) {
            const int reason =
                ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL ? ERR_GET_REASON(ERR_peek_error()) : 0;
            const std::string name = peer_ ? peer_->name : "";
            if (reason >= SSL_AD_REASON_OFFSET && reason <= SSL_AD_REASON_OFFSET + UINT8_MAX) {
                failure_ = {LinkRefusal::kByPeer, name,
                    secure::peers_reason(reason_of_alert(reason - SSL_AD_REASON_OFFSET))};
            } else if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
                failure_ = {LinkRefusal::kNoCertificate};
            } else {
                failure_ = {LinkRefusal::kHandshake, name, take_error()};
            }
        }
        ERR_clear_error();
        return false;
    }

    /// TLS also completes if one end offers no ALPN name at all.
    void on_complete() {
        const unsigned char* protocol = nullptr;
        unsigned length = 0;
        SSL_get0_alpn_selected(ssl(), &protocol, &length);
        const X509* certificate = SSL_get0_peer_certificate(ssl());
        const auto name = certificate != nullptr ? name_of(*certificate) : std::nullopt;
        const STACK_OF(X509)* chain = SSL_get0_verified_chain(ssl());
        if (!name || chain == nullptr || SSL_get_verify_result(ssl()) != X509_V_OK) {
            failure_ = {LinkRefusal::kNoCertificate};
        } else if (std::string_view(reinterpret_cast<const char*>(protocol), length) != secure::kAlpnName) {
            failure_ = {LinkRefusal::kHandshake, *name, "it has no ALPN name"};
        } else if (peer_ = describe(*chain); !peer_) {
            failure_ = {LinkRefusal::kHandshake, *name, take_error()};
        }
    }

    Connection connection_;
    std::optional<Refusal> failure_;
    std::optional<secure::Certificate> peer_;
    std::vector<std::byte> input_;
};

int choose_protocol(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* length,
    const unsigned char* offered, unsigned offered_length, void* /*argument*/) {
    unsigned char* found = nullptr;
    if (SSL_select_next_proto(&found, length, kAlpnList.data(), kAlpnList.size(), offered, offered_length) !=
        OPENSSL_NPN_NEGOTIATED) {
        return SSL_TLSEXT_ERR_ALERT_FATAL;
    }
    *chosen = found;
    return SSL_TLSEXT_ERR_OK;
}

}  // namespace

Context make_link_context() {
    Context context(SSL_CTX_new(TLS_method()));
    SSL_CTX* made = context.get();
    // SSL_CTX_set_alpn_protos returns 0 for a success.
    if (made == nullptr || SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_num_tickets(made, 0) != 1 || SSL_CTX_set_max_early_data(made, 0) != 1 ||
        SSL_CTX_set_alpn_protos(made, kAlpnList.data(), kAlpnList.size()) != 0) {
        return nullptr;
    }
    SSL_CTX_set_security_level(made, std::max(SSL_CTX_get_security_level(made), kSecurityLevelMin));
    SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
    SSL_CTX_clear_options(made, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
    SSL_CTX_set_mode(made, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_alpn_select_cb(made, choose_protocol, nullptr);
    SSL_CTX_set_verify(made, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, Session::on_verify);
    return context;
}

std::unique_ptr<secure::TlsSession> begin_session(SSL_CTX& context, bool is_server) {
    Connection connection(SSL_new(&context));
    Bio in(BIO_new(BIO_s_mem()));
    Bio out(BIO_new(BIO_s_mem()));
    if (connection == nullptr || in == nullptr || out == nullptr) {
        return nullptr;
    }
    SSL_set_bio(connection.get(), in.release(), out.release());
    (is_server ? SSL_set_accept_state : SSL_set_connect_state)(connection.get());
    return std::make_unique<Session>(std::move(connection));
}

}  // namespace fulmar::drivers::openssl
