#include "apps/fulmar/site/keyring.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/hosts.h"
#include "apps/fulmar/site/rendering.h"
#include "apps/fulmar/site/roles_text.h"
#include "config/advice.h"
#include "config/text.h"
#include "drivers/secure_dir/openssl.h"
#include "secure/roles.h"

namespace fulmar::site {
namespace {

constexpr const char* kNextAuthority = "authority/next";
constexpr const char* kFormerAuthority = "authority/former.pem";
constexpr std::size_t kTokenBytes = 16;
constexpr std::size_t kLabelMax = 48;
constexpr std::array kNamedRoles{
    LinkRole::kMember, LinkRole::kGateway, LinkRole::kOperator, LinkRole::kReader, LinkRole::kTenant};

/// Returns a part of a DNS name that resembles the text.
std::string label_of(const std::string& text) {
    std::string label = config::to_lower(text.substr(0, kLabelMax));
    std::ranges::replace_if(
        label, [](unsigned char each) { return std::isalnum(each) == 0; }, '-');
    label.erase(label.find_last_not_of('-') + 1);
    label.erase(0, label.find_first_not_of('-'));
    return label.empty() ? "fulmar" : label;
}

std::string stem_of(const std::string& dir) {
    return std::filesystem::path(dir).stem();
}

std::string with_line_end(const std::string& text) {
    return text.empty() || text.ends_with('\n') ? text : text + "\n";
}

/// Returns ROLE.CLUSTER, which ends a new name. The lines of `roles` count, since the folder may have been
/// renamed. A role without a line follows the others.
std::string name_suffix(const std::string& roles, LinkRole role, const std::string& cluster) {
    std::string own;
    std::string others = label_of(cluster);
    for (const std::string& line : lines_of(roles)) {
        const std::vector<std::string> words = words_in(line);
        if (words.size() > 1 && words[0] != "deny" && words[1].starts_with("*." + words[0] + ".")) {
            (words[0] == link_role_name(role) ? own : others) = words[1].substr(words[1].find('.', 2) + 1);
        }
    }
    return fmt::format("{}.{}", link_role_name(role), own.empty() ? others : own);
}

}  // namespace

Keyring Keyring::hand_made(Folder& folder, std::string cluster, std::vector<std::string> hosts) {
    Keyring ring(folder, std::move(cluster), std::move(hosts));
    ring.is_hand_made_ = true;
    return ring;
}

std::vector<std::string> Keyring::dirs() const {
    std::vector<std::string> found;
    const auto search = [&](const std::string& path) {
        for (const std::string& name : folder_->names_in(path)) {
            if (name.ends_with(kSecureSuffix)) {
                found.push_back(std::filesystem::path(path) / name);
            }
        }
    };
    search("");
    if (folder_->is_site()) {
        for (const std::string& machine : folder_->names_in("")) {
            search(machine);
            search(machine + "/etc/" + cluster_);
        }
    }
    return found;
}

std::optional<CertificateFacts> Keyring::certificate_in(const std::string& dir) const {
    return read_certificate(folder_->text_of(dir + "/certificate.pem"));
}

std::optional<secure::Certificate> Keyring::judged_in(const std::string& dir) const {
    if (const auto usable = drivers::make_credentials({folder_->text_of(dir + "/key.pem"),
            folder_->text_of(dir + "/certificate.pem"), folder_->text_of(dir + "/authority.pem")})) {
        return (*usable)->own();
    }
    const auto facts = certificate_in(dir);
    return facts ? std::optional(secure::Certificate{facts->subject.name, facts->fingerprint}) : std::nullopt;
}

Result<LinkRole, layout::LinkRefusal> Keyring::role_in(const std::string& dir) const {
    const auto certificate = judged_in(dir);
    const auto roles = secure::Roles::parse(folder_->text_of(dir + "/roles"));
    if (!certificate || !roles) {
        return Unexpected{layout::LinkRefusal::kNoRole};
    }
    return roles->judge(*certificate);
}

Result<LinkRole> Keyring::usable_role_in(const std::string& dir) const {
    FULMAR_TRY(credentials,
        drivers::make_credentials({folder_->text_of(dir + "/key.pem"),
            folder_->text_of(dir + "/certificate.pem"), folder_->text_of(dir + "/authority.pem")}));
    FULMAR_TRY(roles, secure::Roles::parse(folder_->text_of(dir + "/roles")));
    const auto role = roles.judge(credentials->own());
    if (!role) {
        return fail(ErrorCode::kGeneric,
            "its own file `roles` gives " + credentials->own().name + " no role: add a line for it");
    }
    return *role;
}

std::optional<LinkRole> Keyring::granted_in(const std::string& dir) const {
    const auto facts = certificate_in(dir);
    const auto roles = secure::Roles::parse(without_denials(folder_->text_of(dir + "/roles")));
    if (!facts || !roles) {
        return std::nullopt;
    }
    const auto role = roles->judge({facts->subject.name, facts->fingerprint});
    return role ? std::optional(*role) : std::nullopt;
}

Result<std::string> Keyring::dir_of(const std::string& name) const {
    std::vector<std::string> stems;
    for (const std::string& dir : dirs()) {
        const auto facts = certificate_in(dir);
        if (stem_of(dir) == name || (facts && facts->subject.name == name)) {
            return dir;
        }
        stems.push_back(stem_of(dir));
    }
    return fail(ErrorCode::kGeneric, stems.empty()
                                         ? "this deployment is plain: secure it with `fulmar secure round`"
                                         : fmt::format("no driver is called {}: name one of {}",
                                               config::quoted(name), fmt::join(stems, ", ")));
}

Result<Identity> Keyring::identity_in(const std::string& dir) const {
    FULMAR_TRY(key, folder_->read(dir + "/key.pem"));
    FULMAR_TRY(certificate, folder_->read(dir + "/certificate.pem"));
    return Identity{std::move(key), std::move(certificate)};
}

void Keyring::write_identity(const std::string& dir, const Identity& identity) {
    folder_->write(dir + "/key.pem", identity.key);
    folder_->write(dir + "/certificate.pem", identity.certificate);
}

bool Keyring::is_ours(const std::string& certificate) const {
    return is_issued_by(certificate, folder_->text_of("authority/certificate.pem")) ||
           is_issued_by(certificate, folder_->text_of(kFormerAuthority));
}

bool Keyring::has_own_certificate(const std::string& dir) const {
    return is_ours(folder_->text_of(dir + "/certificate.pem"));
}

bool Keyring::is_own(const std::string& dir) const {
    const auto identity = identity_in(dir);
    return has_own_certificate(dir) && (identity ? is_pair(*identity) : !folder_->has(dir + "/key.pem"));
}

bool Keyring::is_denied(const std::string& dir) const {
    const auto role = role_in(dir);
    return !role && role.error() == layout::LinkRefusal::kDenied;
}

std::vector<std::string> Keyring::dirs_admitting(const std::string& dir) const {
    const auto certificate = judged_in(dir);
    std::vector<std::string> admitting = dirs();
    std::erase_if(admitting, [&](const std::string& other) {
        const auto roles = secure::Roles::parse(folder_->text_of(other + "/roles"));
        return !certificate || !roles || !roles->judge(*certificate) || is_denied(other);
    });
    return admitting;
}

std::vector<std::string> Keyring::dirs_named_by(const std::string& peer) const {
    const auto roles = secure::Roles::parse("reader *\ndeny " + config::to_lower(peer));
    std::vector<std::string> named = dirs();
    std::erase_if(named, [&](const std::string& dir) {
        const auto certificate = judged_in(dir);
        if (!roles || !certificate) {
            return true;
        }
        const auto role = roles->judge(*certificate);
        return role || role.error() != layout::LinkRefusal::kDenied;
    });
    return named;
}

bool Keyring::has_token(const std::string& dir) const {
    return !config::trimmed(folder_->text_of(dir + "/token")).empty();
}

Status Keyring::give_token(const std::string& dir) {
    if (is_tenant(dir)) {
        return Done{};
    }
    for (const std::string& other : dirs()) {
        if (has_token(other) && !is_denied(other)) {
            folder_->write(dir + "/token", folder_->text_of(other + "/token"));
            return Done{};
        }
    }
    FULMAR_TRY(token, draw(kTokenBytes));
    folder_->write(dir + "/token", folder_->has(kTokenFile) ? folder_->text_of(kTokenFile) : token + "\n");
    return Done{};
}

Status Keyring::replace_token() {
    FULMAR_TRY(token, draw(kTokenBytes));
    if (folder_->has(kTokenFile)) {
        folder_->write(kTokenFile, token + "\n");
    }
    for (const std::string& dir : dirs()) {
        // A folder that has neither token nor certificate may be a tenant's.
        if (!is_denied(dir) && !is_tenant(dir) && (has_token(dir) || certificate_in(dir))) {
            folder_->write(dir + "/token", token + "\n");
        }
    }
    return Done{};
}

std::string Keyring::changing_files(const std::string& dir) const {
    return folder_->text_of(dir + "/authority.pem") + folder_->text_of(dir + "/certificate.pem") +
           folder_->text_of(dir + "/roles") + folder_->text_of(dir + "/token") + page_text(dir) +
           folder_->text_of(dir + "/tenants");
}

std::vector<std::string> Keyring::undeployed() const {
    std::vector<std::string> behind;
    for (const std::string& dir : dirs()) {
        const std::string machine = stem_of(dir);
        if (!folder_->text_of(machine + "/machines").empty() && !is_denied(dir) &&
            config::trimmed(folder_->text_of(machine + "/deployed")) !=
                config::trimmed(changing_files(dir))) {
            behind.push_back(machine);
        }
    }
    return behind;
}

/// Two drivers never share a name, and a new one does not get a name that is denied.
std::string Keyring::new_name(const std::string& dir, LinkRole role) const {
    const std::string roles = folder_->text_of(dir + "/roles");
    const std::string end = "." + name_suffix(roles, role, cluster_);
    std::set<std::string> taken;
    for (const std::string& line : lines_of(roles)) {
        const std::vector<std::string> words = words_in(line);
        taken.insert(words.begin(), words.end());
    }
    for (const std::string& other : dirs()) {
        taken.insert(certificate_in(other).value_or(CertificateFacts{}).subject.name);
    }
    const std::string label = label_of(stem_of(dir));
    std::string name = label + end;
    for (int number = 2; taken.contains(name); ++number) {
        name = fmt::format("{}-{}{}", label, number, end);
    }
    return name;
}

Status Keyring::issue_into(const std::string& dir, const Subject& subject, int days) {
    FULMAR_TRY(authority, identity_in(kAuthorityFolder));
    FULMAR_TRY(identity, issue(authority, subject, days));
    write_identity(dir, identity);
    return Done{};
}

NameConstraints Keyring::constraints_of(const std::string& authority_dir) const {
    return certificate_in(authority_dir).value_or(CertificateFacts{}).constraints;
}

NameConstraints Keyring::new_constraints() const {
    NameConstraints limits;
    // The cluster's name alone could be a top-level domain.
    const auto permit_roles = [&](const std::string& roles) {
        for (const LinkRole role : kNamedRoles) {
            limits.permitted.domains.insert(name_suffix(roles, role, cluster_));
        }
    };
    const std::vector<std::string> all = dirs();
    if (all.empty()) {
        permit_roles("");
    }
    for (const std::string& dir : all) {
        permit_roles(folder_->text_of(dir + "/roles"));
    }
    for (const std::string& host : hosts_) {
        const auto parsed = parse_host(host);  // It may have a port.
        limits.permit_around(parsed ? parsed->name : host);
    }
    if (is_hand_made_) {
        limits.permit_private_ranges();
    }
    for (const std::string& dir : all) {
        for (const std::string& text : {folder_->text_of(dir + "/certificate.pem"), page_text(dir)}) {
            const auto facts = is_ours(text) ? read_certificate(text) : std::nullopt;
            for (const std::string& host : facts.value_or(CertificateFacts{}).hosts) {
                if (!limits.permitted.contains(host)) {
                    limits.permit_around(host);
                }
            }
        }
    }
    limits.exclude_the_rest();
    return limits;
}

Status Keyring::check_may_sign(const std::string& host) const {
    const auto form = certified_form(host);
    if (!form || !folder_->has("authority/key.pem")) {
        return Done{};
    }
    // The next authority renews what is issued before it takes over.
    for (const char* authority : {kAuthorityFolder, kNextAuthority}) {
        if (!constraints_of(authority).permits(*form)) {
            return fail(ErrorCode::kGeneric,
                fmt::format(
                    "the authority may not sign for {0}, which lies outside its domains and networks: {1}replace it in three steps with `fulmar secure rotate-authority {2} --for {0}`",
                    *form, rotation() ? "finish the present rotation, and then " : "",
                    config::shell_word(folder_->root().string())));
        }
    }
    return Done{};
}

Status Keyring::add_first(const std::string& dir) {
    if (!folder_->has("authority/key.pem") && !folder_->has("authority/certificate.pem")) {
        FULMAR_TRY(authority, make_authority(label_of(cluster_), new_constraints()));
        write_identity(kAuthorityFolder, authority);
    }
    FULMAR_TRY(certificate, folder_->read("authority/certificate.pem"));
    folder_->write(dir + "/authority.pem", certificate);
    folder_->write(dir + "/roles", filled("roles", {{"CLUSTER", label_of(cluster_)}}));
    return Done{};
}

Status Keyring::add(const std::string& dir, LinkRole role, std::vector<std::string> addresses) {
    if (const std::vector<std::string> others = dirs(); others.empty()) {
        FULMAR_TRY_VOID(add_first(dir));
    } else {
        for (const char* file : {"/authority.pem", "/roles"}) {
            FULMAR_TRY(text, folder_->read(others.front() + file));
            folder_->write(dir + file, text);
        }
    }
    const std::string name = new_name(dir, role);
    FULMAR_TRY_VOID(check_may_sign(name));
    // Only a page needs an address, and one beyond the authority's networks would spoil the links too.
    std::erase_if(addresses, [this](const std::string& each) { return !check_may_sign(each); });
    FULMAR_TRY_VOID(role == LinkRole::kTenant ? grant_tenants(name) : give_token(dir));
    if (const auto tenants = tenants_text(); tenants && role == LinkRole::kMember) {
        folder_->write(dir + "/tenants", *tenants);
    }
    FULMAR_TRY_VOID(
        folder_->has("authority/key.pem") ? issue_into(dir, {name, addresses}, kCertificateDays) : Done{});
    return role == LinkRole::kTenant ? set_reach(dir, {}) : Done{};
}

std::optional<std::string> Keyring::tenants_text() const {
    for (const std::string& dir : dirs()) {
        if (folder_->has(dir + "/tenants")) {
            return folder_->text_of(dir + "/tenants");
        }
    }
    return std::nullopt;
}

Status Keyring::set_reach(const std::string& dir, const std::vector<std::string>& applications) {
    const auto label_in = [this](const std::string& each) {
        const auto facts = certificate_in(each);
        return facts ? facts->subject.name.substr(0, facts->subject.name.find('.')) : label_of(stem_of(each));
    };
    // The tenants of earlier releases keep their reach. Without a certificate, only the token hints at a
    // role.
    std::string first =
        "# Each line has a tenant and its applications, or * for all. Other tenants reach none.\n";
    Words members;
    for (const std::string& each : dirs()) {
        const LinkRole role =
            granted_in(each).value_or(has_token(each) ? LinkRole::kMember : LinkRole::kTenant);
        first += role == LinkRole::kTenant ? label_in(each) + " *\n" : "";
        members.insert(members.end(), role == LinkRole::kMember ? 1 : 0, each);
    }
    if (members.empty()) {
        return fail(ErrorCode::kGeneric,
            "a tenant's applications are listed in the members' secure-dirs: add a member first");
    }
    Words lines = lines_of(tenants_text().value_or(first));
    Words own{label_in(dir)};
    std::erase_if(
        lines, [&](const std::string& line) { return std::ranges::starts_with(words_in(line), own); });
    own.append_range(applications);
    lines.push_back(fmt::format("{}", fmt::join(own, " ")));
    for (const std::string& member : members) {
        folder_->write(member + "/tenants", fmt::format("{}\n", fmt::join(lines, "\n")));
    }
    return Done{};
}

Status Keyring::grant_tenants(const std::string& name) {
    for (const std::string& dir : dirs()) {
        FULMAR_TRY(before, folder_->read(dir + "/roles"));
        if (const std::string after = with_tenants(before, "*" + name.substr(name.find('.')));
            after != before) {
            folder_->write(dir + "/roles", after);
        }
    }
    return Done{};
}

Status Keyring::renew(const std::string& dir, int days) {
    const auto facts = certificate_in(dir);
    if (!facts || !has_own_certificate(dir)) {
        return fail(ErrorCode::kGeneric,
            dir +
                " has no certificate of this folder's authority: put a new key.pem and certificate.pem there yourself, or remove it and add it again");
    }
    if (!is_own(dir)) {
        return fail(ErrorCode::kGeneric,
            dir +
                "/key.pem does not belong to the certificate: remove it, or put its own certificate.pem there");
    }
    FULMAR_TRY_VOID(has_token(dir) ? Done{} : give_token(dir));
    FULMAR_TRY_VOID(issue_into(dir, facts->subject, days));
    return renew_page(dir, days);
}

Result<bool> Keyring::set_denied(const std::string& peer, bool denies) {
    if (peer.find_first_of(" \t\r\n#") != std::string::npos ||
        !secure::Roles::parse("reader *\ndeny " + peer)) {
        return fail(ErrorCode::kGeneric,
            config::quoted(peer) + " is no peer: give a driver's name, or sha256: and 64 hexadecimal digits");
    }
    // The token may have been replaced while they were denied.
    for (const std::string& dir : denies ? std::vector<std::string>() : dirs_named_by(peer)) {
        FULMAR_TRY_VOID(is_denied(dir) && has_token(dir) ? give_token(dir) : Done{});
    }
    bool has_changed = false;
    for (const std::string& dir : dirs()) {
        FULMAR_TRY(before, folder_->read(dir + "/roles"));
        if (const std::string after = with_denial(before, config::to_lower(peer), denies);
            with_line_end(after) != with_line_end(before)) {
            folder_->write(dir + "/roles", after);
            has_changed = true;
        }
    }
    return has_changed;
}

std::optional<Rotation> Keyring::rotation() const {
    return folder_->has(kFormerAuthority) ? std::optional(Rotation::kUsed)
           : folder_->has(kNextAuthority) ? std::optional(Rotation::kAccepted)
                                          : std::nullopt;
}

Status Keyring::trust_next_authority() {
    if (std::ranges::none_of(dirs(), [this](const std::string& dir) { return is_own(dir); })) {
        return fail(ErrorCode::kGeneric,
            "no certificate is from this folder's authority: to change your own, edit each authority.pem");
    }
    FULMAR_TRY(next, make_authority(label_of(cluster_), new_constraints()));
    write_identity(kNextAuthority, next);
    for (const std::string& dir : dirs()) {
        FULMAR_TRY(trusted, folder_->read(dir + "/authority.pem"));
        folder_->write(dir + "/authority.pem", with_line_end(trusted) + next.certificate);
    }
    return Done{};
}

Status Keyring::use_next_authority() {
    FULMAR_TRY(next, identity_in(kNextAuthority));
    FULMAR_TRY(former, folder_->read("authority/certificate.pem"));
    folder_->write(kFormerAuthority, former);
    write_identity(kAuthorityFolder, next);
    folder_->remove(kNextAuthority);
    for (const std::string& dir : dirs()) {
        // A denied fingerprint would not hold for a new certificate.
        FULMAR_TRY_VOID(is_own(dir) && role_in(dir) ? renew(dir, kCertificateDays) : Done{});
    }
    return Done{};
}

Status Keyring::drop_former_authority() {
    FULMAR_TRY(former, folder_->read(kFormerAuthority));
    for (const std::string& dir : dirs()) {
        FULMAR_TRY(trusted, folder_->read(dir + "/authority.pem"));
        folder_->write(dir + "/authority.pem", without_certificate(trusted, former));
    }
    folder_->remove(kNextAuthority);  // An interrupted step may have left it.
    folder_->remove(kFormerAuthority);
    return Done{};
}

Result<Rotation> Keyring::rotate_authority() {
    const std::optional<Rotation> last = rotation();
    FULMAR_TRY_VOID(begin_step(*folder_));
    if (!last) {
        FULMAR_TRY_VOID(trust_next_authority());
        return Rotation::kAccepted;
    }
    if (last == Rotation::kAccepted) {
        FULMAR_TRY_VOID(use_next_authority());
        return Rotation::kUsed;
    }
    FULMAR_TRY_VOID(drop_former_authority());
    return Rotation::kFormerDropped;
}

}  // namespace fulmar::site
