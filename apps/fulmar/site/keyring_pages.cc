// A page's own certificate. It serves only TLS servers and has several DNS names, and either fact makes every
// driver refuse it on a link.
#include <algorithm>
#include <ctime>

#include "apps/fulmar/site/keyring.h"

namespace fulmar::site {
namespace {

constexpr const char* kPageKey = "/page-key.pem";
constexpr const char* kPageCertificate = "/page-certificate.pem";
constexpr std::int64_t kSecondsOfDay = std::int64_t{24} * 60 * 60;

std::string second_name(const std::string& link_name) {
    return "page." + link_name;
}

/// A firm may put a page's certificate of its own there.
bool is_made_by_fulmar(const CertificateFacts& page) {
    return std::ranges::any_of(
        page.hosts, [&](const std::string& host) { return page.hosts.contains(second_name(host)); });
}

}  // namespace

std::optional<CertificateFacts> Keyring::page_certificate_in(const std::string& dir) const {
    const Identity page{folder_->text_of(dir + kPageKey), folder_->text_of(dir + kPageCertificate)};
    const auto facts = read_certificate(page.certificate);
    return facts && is_pair(page) && (is_ours(page.certificate) || !is_made_by_fulmar(*facts)) ? facts
                                                                                               : std::nullopt;
}

std::string Keyring::page_text(const std::string& dir) const {
    return folder_->text_of(dir + kPageCertificate);
}

void Keyring::remove_page(const std::string& dir) {
    folder_->remove(dir + kPageKey);
    folder_->remove(dir + kPageCertificate);
}

Status Keyring::issue_page_into(const std::string& dir, const std::set<std::string>& hosts, int days) {
    FULMAR_TRY(authority, identity_in(kAuthorityFolder));
    FULMAR_TRY(page, issue_for_page(authority, hosts, days));
    folder_->write(dir + kPageKey, page.key);
    folder_->write(dir + kPageCertificate, page.certificate);
    return Done{};
}

Status Keyring::renew_page(const std::string& dir, int days) {
    auto page = read_certificate(page_text(dir));
    if (!page || !is_ours(page_text(dir))) {
        return Done{};
    }
    const NameConstraints limits = constraints_of(kAuthorityFolder);
    std::erase_if(page->hosts, [&](const std::string& host) { return !limits.permits(host); });
    return issue_page_into(dir, page->hosts, days);
}

Status Keyring::keep_page_certificate(const std::string& dir, const std::vector<std::string>& hosts) {
    const auto link = certificate_in(dir);
    if (!link || !has_own_certificate(dir)) {
        if (const auto page = read_certificate(page_text(dir)); link && page && is_made_by_fulmar(*page)) {
            remove_page(dir);
        }
        return Done{};
    }
    const auto page = page_certificate_in(dir);
    // A certificate of the former authority is a denied driver's, which gets nothing new.
    if ((page && !is_made_by_fulmar(*page)) || !is_issued_by(folder_->text_of(dir + "/certificate.pem"),
                                                   folder_->text_of("authority/certificate.pem"))) {
        return Done{};
    }
    // Clients that expect the link's name or addresses keep working.
    std::set<std::string> wanted = link->hosts;
    const NameConstraints limits = constraints_of(kAuthorityFolder);
    for (const std::string& host : hosts) {
        if (const auto form = certified_form(host); form && limits.permits(*form)) {
            wanted.insert(*form);
        }
    }
    if (wanted == link->hosts) {
        remove_page(dir);
        return Done{};
    }
    wanted.insert(second_name(link->subject.name));
    if (page && page->hosts == wanted && page->expiry + kSecondsOfDay >= link->expiry) {
        return Done{};
    }
    // It lasts as long as the link's, whose renewal is watched.
    const auto days = std::max<std::int64_t>((link->expiry - std::time(nullptr)) / kSecondsOfDay, 0) + 1;
    // An authority that cannot sign must not hold up a denial or its own rotation. The status names the page.
    (void)issue_page_into(dir, wanted, static_cast<int>(days));
    return Done{};
}

}  // namespace fulmar::site
