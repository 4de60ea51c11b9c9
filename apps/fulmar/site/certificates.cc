#include "apps/fulmar/site/certificates.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <memory>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <utility>

#include "config/text.h"
#include "drivers/secure_dir/certificates.h"

namespace fulmar::site {
namespace {

namespace openssl = drivers::openssl;

template <class Object, auto kFree>
using Owned = std::unique_ptr<Object, openssl::Free<kFree>>;
using Extensions = std::vector<std::pair<int, std::string>>;

/// A machine whose clock is set to a wrong time zone accepts a new certificate too.
constexpr int kBackdatedDays = 1;
constexpr std::size_t kCommonNameMax = 64;
constexpr int kSerialBits = 127;
constexpr std::size_t kRememberedMax = 256;

/// OpenSSL 3 takes about a millisecond to decode a text, and each verb asks about the same ones many times.
/// Each caller's lambda has its own table.
template <class Compute>
auto remembered(const std::string& first, const std::string& second, const Compute& compute) {
    thread_local std::map<std::pair<std::string, std::string>, decltype(compute())> known;
    std::pair texts(first, second);
    if (const auto found = known.find(texts); found != known.end()) {
        return found->second;
    }
    if (known.size() == kRememberedMax) {
        known.clear();
    }
    return known.emplace(std::move(texts), compute()).first->second;
}

/// Returns null if the text has no certificate.
openssl::Cert first_certificate(const std::string& text) {
    auto all = openssl::read_certificates(text);
    return all ? std::move(all->front()) : nullptr;
}

/// Returns an empty text if `write` fails.
std::string pem_of(const auto& write) {
    const openssl::Bio memory(BIO_new(BIO_s_mem()));
    BUF_MEM* bytes = nullptr;
    return memory && write(memory.get()) == 1 && BIO_ctrl(memory.get(), BIO_C_GET_BUF_MEM_PTR, 0, &bytes) == 1
               ? std::string(bytes->data, bytes->length)
               : "";
}

std::string certificate_pem(const X509* certificate) {
    return pem_of([&](BIO* out) { return PEM_write_bio_X509(out, certificate); });
}

bool set_serial(X509* certificate) {
    const Owned<BIGNUM, BN_free> number(BN_new());
    return number && BN_rand(number.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
           BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool add_extensions(X509* certificate, X509* issuer, const Extensions& extensions) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
    return std::ranges::all_of(extensions, [&](const auto& each) {
        const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
            X509V3_EXT_nconf_nid(nullptr, &context, each.first, each.second.c_str()));
        return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
    });
}

/// Without an issuer, the certificate signs itself.
Result<Identity> make_identity(
    const std::string& common_name, int days, const Extensions& extensions, X509* issuer, EVP_PKEY* signer) {
    ERR_clear_error();
    const openssl::Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
    const openssl::Cert made(X509_new());
    X509* const own = made.get();
    if (issuer == nullptr) {
        issuer = own;
        signer = key.get();
    }
    const std::string cut = common_name.substr(0, kCommonNameMax);
    // Without a digest, OpenSSL takes the one that suits the signer's key.
    const bool is_signed =
        key && made && X509_set_version(own, X509_VERSION_3) == 1 && set_serial(own) &&
        X509_time_adj_ex(X509_getm_notBefore(own), -kBackdatedDays, 0, nullptr) != nullptr &&
        X509_time_adj_ex(X509_getm_notAfter(own), days, 0, nullptr) != nullptr &&
        X509_NAME_add_entry_by_NID(X509_get_subject_name(own), NID_commonName, MBSTRING_ASC,
            reinterpret_cast<const unsigned char*>(cut.c_str()), -1, -1, 0) == 1 &&
        X509_set_issuer_name(own, X509_get_subject_name(issuer)) == 1 &&
        X509_set_pubkey(own, key.get()) == 1 && add_extensions(own, issuer, extensions) &&
        X509_sign(own, signer, nullptr) > 0;
    Identity identity;
    if (is_signed) {
        identity.certificate = certificate_pem(own);
        identity.key = pem_of([&](BIO* out) {
            return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
        });
    }
    if (identity.key.empty() || identity.certificate.empty()) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "OpenSSL cannot make the certificate of {} ({}): check that its configuration allows P-256",
                common_name, openssl::take_error()));
    }
    return identity;
}

/// Returns the bytes of a name of that type, and nothing for another type.
std::optional<std::string> bytes_in(const GENERAL_NAME* name, int wanted_type) {
    int type = 0;
    const auto* bytes = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(name, &type));
    if (type != wanted_type) {
        return std::nullopt;
    }
    return std::string(reinterpret_cast<const char*>(ASN1_STRING_get0_data(bytes)),
        static_cast<std::size_t>(ASN1_STRING_length(bytes)));
}

Subtrees subtrees_in(const STACK_OF(GENERAL_SUBTREE) * list) {
    Subtrees subtrees;
    for (int at = 0; at < sk_GENERAL_SUBTREE_num(list); ++at) {
        const GENERAL_NAME* base = sk_GENERAL_SUBTREE_value(list, at)->base;
        if (const auto domain = bytes_in(base, GEN_DNS)) {
            subtrees.domains.insert(config::to_lower(*domain));
        } else if (const auto both = bytes_in(base, GEN_IPADD)) {
            subtrees.networks.insert({both->substr(0, both->size() / 2), both->substr(both->size() / 2)});
        }
    }
    return subtrees;
}

/// Returns them in the syntax of x509v3_config(5).
std::string subtrees_text(std::string_view kind, const Subtrees& subtrees) {
    std::string text;
    for (const std::string& domain : subtrees.domains) {
        text += fmt::format(",{};DNS:{}", kind, domain);
    }
    for (const Network& network : subtrees.networks) {
        text += fmt::format(",{};IP:{}/{}", kind, address_text(network.address), address_text(network.mask));
    }
    return text;
}

CertificateFacts facts_of(const X509& certificate) {
    CertificateFacts facts{{openssl::name_of(certificate).value_or("")}, openssl::fingerprint_of(certificate),
        openssl::expiry_of(certificate), openssl::due_of(certificate)};
    const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
        static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
    for (int at = 0; at < sk_GENERAL_NAME_num(names.get()); ++at) {
        const GENERAL_NAME* each = sk_GENERAL_NAME_value(names.get(), at);
        if (const auto name = bytes_in(each, GEN_DNS)) {
            facts.hosts.insert(config::to_lower(*name));
        } else if (const std::string address = address_text(bytes_in(each, GEN_IPADD).value_or(""));
                   !address.empty()) {
            facts.hosts.insert(address);
            facts.subject.addresses.push_back(address);
        }
    }
    if (const Owned<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free> limits{static_cast<NAME_CONSTRAINTS*>(
            X509_get_ext_d2i(&certificate, NID_name_constraints, nullptr, nullptr))}) {
        facts.constraints = {subtrees_in(limits->permittedSubtrees), subtrees_in(limits->excludedSubtrees)};
    }
    return facts;
}

struct Signer {
    std::vector<openssl::Cert> chain;
    openssl::Key key;
};

/// Returns null unless the files are an authority's, and belong together.
std::shared_ptr<const Signer> signer_of(const Identity& authority) {
    return remembered(authority.key, authority.certificate, [&]() -> std::shared_ptr<const Signer> {
        auto chain = openssl::read_certificates(authority.certificate);
        auto key = openssl::read_key(authority.key);
        if (!chain || !key || X509_check_private_key(chain->front().get(), key->get()) != 1 ||
            X509_check_ca(chain->front().get()) == 0) {
            return nullptr;
        }
        return std::make_shared<const Signer>(Signer{*std::move(chain), *std::move(key)});
    });
}

/// OpenSSL applies name constraints to the common name only if `names` has no DNS name.
Result<Identity> issue_leaf(const Identity& authority, const std::string& common_name,
    const std::string& names, const std::string& purposes, int days) {
    const auto signer = signer_of(authority);
    if (!signer) {
        return fail(ErrorCode::kGeneric,
            "the folder `authority` is not usable: it needs an authority's certificate.pem, and its key.pem without a password");
    }
    X509* const issuer = signer->chain.front().get();
    if (X509_cmp_current_time(X509_get0_notAfter(issuer)) <= 0) {
        return fail(ErrorCode::kGeneric, "the authority has expired: run `fulmar secure rotate-authority`");
    }
    FULMAR_TRY(identity,
        make_identity(common_name, days,
            {{NID_basic_constraints, "critical,CA:false"}, {NID_key_usage, "critical,digitalSignature"},
                {NID_ext_key_usage, purposes}, {NID_subject_alt_name, names},
                {NID_subject_key_identifier, "hash"}, {NID_authority_key_identifier, "keyid,issuer"}},
            issuer, signer->key.get()));
    for (const openssl::Cert& above : signer->chain) {
        identity.certificate += X509_self_signed(above.get(), 0) == 1 ? "" : certificate_pem(above.get());
    }
    return identity;
}

}  // namespace

bool is_ip_address(const std::string& text) {
    return !address_bytes(text).empty();
}

Result<Identity> make_authority(const std::string& cluster, const NameConstraints& constraints) {
    return make_identity("Authority of " + cluster, kAuthorityDays,
        {{NID_basic_constraints, "critical,CA:true,pathlen:0"}, {NID_key_usage, "critical,keyCertSign"},
            {NID_subject_key_identifier, "hash"},
            {NID_name_constraints, "critical" + subtrees_text("permitted", constraints.permitted) +
                                       subtrees_text("excluded", constraints.excluded)}},
        nullptr, nullptr);
}

Result<Identity> issue(const Identity& authority, const Subject& subject, int days) {
    std::string names = "DNS:" + subject.name;
    for (const std::string& address : subject.addresses) {
        names += ",IP:" + address;
    }
    return issue_leaf(authority, subject.name, names, "serverAuth,clientAuth", days);
}

Result<Identity> issue_for_page(const Identity& authority, const std::set<std::string>& hosts, int days) {
    std::string names;
    for (const std::string& host : hosts) {
        names += fmt::format("{}{}:{}", names.empty() ? "" : ",", is_ip_address(host) ? "IP" : "DNS", host);
    }
    return issue_leaf(authority, "Page of a member", names, "serverAuth", days);
}

std::optional<CertificateFacts> read_certificate(const std::string& text) {
    return remembered(text, "", [&] {
        const openssl::Cert certificate = first_certificate(text);
        return certificate ? std::optional(facts_of(*certificate)) : std::nullopt;
    });
}

bool is_issued_by(const std::string& certificate, const std::string& authority_certificate) {
    return !authority_certificate.empty() && remembered(certificate, authority_certificate, [&] {
        const openssl::Cert own = first_certificate(certificate);
        const openssl::Cert issuer = first_certificate(authority_certificate);
        return own && issuer && X509_verify(own.get(), X509_get0_pubkey(issuer.get())) == 1;
    });
}

bool is_pair(const Identity& identity) {
    return remembered(identity.key, identity.certificate, [&] {
        const openssl::Cert own = first_certificate(identity.certificate);
        const auto key = openssl::read_key(identity.key);
        return own && key && X509_check_private_key(own.get(), key->get()) == 1;
    });
}

std::string without_certificate(std::string text, const std::string& certificate) {
    const openssl::Cert unwanted = first_certificate(certificate);
    for (std::size_t at = 0; unwanted && (at = text.find("-----BEGIN", at)) != std::string::npos;) {
        const std::size_t end = std::min(text.find('\n', text.find("-----END", at)), text.size() - 1) + 1;
        const openssl::Cert found = first_certificate(text.substr(at, end - at));
        if (found && X509_cmp(found.get(), unwanted.get()) == 0) {
            text.erase(at, end - at);
        } else {
            at = end;
        }
    }
    return text;
}

}  // namespace fulmar::site
