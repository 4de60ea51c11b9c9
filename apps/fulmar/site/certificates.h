/// Makes and reads certificates with OpenSSL. Keys and certificates are PEM texts.
/// threads: any.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/fulmar/site/name_constraints.h"
#include "fulmar/result.h"

namespace fulmar::site {

inline constexpr int kCertificateDays = 365;
inline constexpr int kAuthorityDays = 3650;

struct Identity {
    std::string key;
    std::string certificate;  ///< Intermediate authorities follow it.
};

struct Subject {
    std::string name;
    std::vector<std::string> addresses{};  ///< IPv4 or IPv6
};

struct CertificateFacts {
    Subject subject;  ///< The name is empty in an authority's certificate.
    std::string fingerprint;
    std::int64_t expiry = 0;        ///< units: seconds since 1970
    std::int64_t due_at = 0;        ///< when its renewal is overdue
    std::set<std::string> hosts{};  ///< all its DNS names and IP addresses
    NameConstraints constraints{};
};

[[nodiscard]] bool is_ip_address(const std::string& text);

[[nodiscard]] Result<Identity> make_authority(const std::string& cluster, const NameConstraints& constraints);
/// Makes a key too.  errors: also if the authority has expired, or its files do not belong together.
[[nodiscard]] Result<Identity> issue(const Identity& authority, const Subject& subject, int days);
/// The certificate serves only TLS servers. The hosts have their certified form.
[[nodiscard]] Result<Identity> issue_for_page(
    const Identity& authority, const std::set<std::string>& hosts, int days);

/// Reads the text's first certificate.
[[nodiscard]] std::optional<CertificateFacts> read_certificate(const std::string& text);
[[nodiscard]] bool is_issued_by(const std::string& certificate, const std::string& authority_certificate);
/// Returns whether the key belongs to the certificate.
[[nodiscard]] bool is_pair(const Identity& identity);
/// Returns the text without this certificate, however its lines end.
[[nodiscard]] std::string without_certificate(std::string text, const std::string& certificate);

}  // namespace fulmar::site
