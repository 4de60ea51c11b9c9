#include "drivers/secure_dir/certificates.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/hex.h"
#include "config/text.h"
#include "port/peer_rule.h"

namespace fulmar::drivers::openssl {
namespace {

using secure::LinkRefusal;

Bio reader_of(std::string_view text) {
    ERR_clear_error();
    return Bio(BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
}

/// Without it, OpenSSL would ask at the terminal.
int give_no_password(char* /*buffer*/, int /*size*/, int /*writes*/, void* was_asked) {
    *static_cast<bool*>(was_asked) = true;
    return -1;
}

std::int64_t seconds_of(const ASN1_TIME* time) {
    std::tm parts{};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

std::string utc_text(std::time_t seconds) {
    std::tm parts{};
    std::array<char, 32> text{};
    ::gmtime_r(&seconds, &parts);
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

/// The ECDSA signature (r, s) is as valid as (r, n - s). Returns the certificate with that one, or null if
/// OpenSSL fails.
Cert twin_of(const X509& certificate, const X509& issuer) {
    using Number = std::unique_ptr<BIGNUM, Free<BN_free>>;
    Cert twin(X509_dup(&certificate));
    BIGNUM* order = nullptr;
    if (twin == nullptr ||
        EVP_PKEY_get_bn_param(X509_get0_pubkey(&issuer), OSSL_PKEY_PARAM_EC_ORDER, &order) != 1) {
        return nullptr;
    }
    Number s(order);
    const ASN1_BIT_STRING* bits = nullptr;
    X509_get0_signature(&bits, nullptr, twin.get());
    const unsigned char* read = ASN1_STRING_get0_data(bits);
    const std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG_free>> signature(
        d2i_ECDSA_SIG(nullptr, &read, ASN1_STRING_length(bits)));
    Number r(signature != nullptr ? BN_dup(ECDSA_SIG_get0_r(signature.get())) : nullptr);
    if (r == nullptr || BN_sub(s.get(), s.get(), ECDSA_SIG_get0_s(signature.get())) != 1 ||
        ECDSA_SIG_set0(signature.get(), r.release(), s.release()) != 1) {
        return nullptr;
    }
    unsigned char* written = nullptr;
    const int length = i2d_ECDSA_SIG(signature.get(), &written);
    if (length <= 0) {
        return nullptr;
    }
    ASN1_STRING_set0(const_cast<ASN1_BIT_STRING*>(bits), written, length);
    return twin;
}

}  // namespace

Result<std::vector<Cert>> read_certificates(std::string_view pem) {
    const Bio reader = reader_of(pem);
    std::vector<Cert> certificates;
    bool was_asked = false;
    while (Cert next{PEM_read_bio_X509(reader.get(), nullptr, give_no_password, &was_asked)}) {
        certificates.push_back(std::move(next));
    }
    const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    const std::string why = take_error();
    if (!is_at_end) {
        return fail(ErrorCode::kGeneric, "certificate " + std::to_string(certificates.size() + 1) +
                                             " is damaged (" + why + "): copy the file again");
    }
    if (certificates.empty()) {
        return fail(ErrorCode::kGeneric, "it has no certificate: give it one in PEM form");
    }
    return certificates;
}

Result<Key> read_key(std::string_view pem) {
    bool was_asked = false;
    Key key(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, give_no_password, &was_asked));
    ERR_clear_error();
    if (key == nullptr) {
        return fail(ErrorCode::kGeneric, was_asked ? "the key has a password: remove that with `openssl pkey`"
                                                   : "it has no private key: give it one in PEM form");
    }
    return key;
}

std::optional<std::string> name_of(const X509& certificate) {
    const std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>> names(
        static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
    std::vector<std::string> found;
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
        int type = 0;
        const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
        if (type == GEN_DNS) {
            const auto* text = static_cast<const ASN1_STRING*>(value);
            found.push_back(config::to_lower({reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                static_cast<std::size_t>(ASN1_STRING_length(text))}));
        }
    }
    return found.size() == 1 && port::is_peer_name(found[0]) ? std::optional(found[0]) : std::nullopt;
}

std::string fingerprint_of(const X509& certificate) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
    unsigned length = 0;
    (void)X509_digest(&certificate, EVP_sha256(), hash.data(), &length);
    return base::to_hex(std::as_bytes(std::span(hash).first(length)));
}

std::optional<secure::Certificate> describe(const STACK_OF(X509) & chain) {
    const X509& leaf = *sk_X509_value(&chain, 0);
    secure::Certificate described{
        name_of(leaf).value_or(""), fingerprint_of(leaf), {}, expiry_of(leaf), due_of(leaf)};
    for (int i = 1; i < sk_X509_num(&chain); ++i) {
        const X509& issuer = *sk_X509_value(&chain, i);
        described.expires_at = std::min(described.expires_at, expiry_of(issuer));
        described.due_at = std::min(described.due_at, due_of(issuer));
        described.other_fingerprints.push_back(fingerprint_of(issuer));
        if (EVP_PKEY_is_a(X509_get0_pubkey(&issuer), "EC") == 1) {
            const Cert twin = twin_of(*sk_X509_value(&chain, i - 1), issuer);
            described.other_fingerprints.push_back(twin != nullptr ? fingerprint_of(*twin) : "");
        }
    }
    const bool is_whole = !described.fingerprint.empty() &&
                          std::ranges::none_of(described.other_fingerprints, &std::string::empty);
    return is_whole ? std::optional(std::move(described)) : std::nullopt;
}

std::int64_t expiry_of(const X509& certificate) {
    return seconds_of(X509_get0_notAfter(&certificate));
}

std::int64_t due_of(const X509& certificate) {
    return layout::renewal_due_at(seconds_of(X509_get0_notBefore(&certificate)), expiry_of(certificate));
}

secure::Refusal refusal_of(const X509_STORE_CTX& verification) {
    const X509* leaf = X509_STORE_CTX_get0_cert(&verification);
    const X509* wrong = X509_STORE_CTX_get_current_cert(&verification);
    const std::string name = leaf != nullptr ? name_of(*leaf).value_or("") : "";
    switch (const int error = X509_STORE_CTX_get_error(&verification)) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
        case X509_V_ERR_CERT_NOT_YET_VALID:
            return {LinkRefusal::kExpired, name,
                std::string(wrong == leaf ? "it" : "its authority") + " is valid from " +
                    utc_text(seconds_of(X509_get0_notBefore(wrong))) + " to " + utc_text(expiry_of(*wrong)) +
                    ", and this machine's clock says " + utc_text(std::time(nullptr))};
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
        case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        case X509_V_ERR_CERT_SIGNATURE_FAILURE: return {LinkRefusal::kForeign, name};
        default: return {LinkRefusal::kBadCertificate, name, X509_verify_cert_error_string(error)};
    }
}

}  // namespace fulmar::drivers::openssl
