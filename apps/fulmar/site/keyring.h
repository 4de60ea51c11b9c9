/// The secure-dirs of a deployment's drivers, and the authority that issues their certificates
/// (lib/decisions/0119). A secure-dir is called NAME.secure. Certificates of other authorities are never
/// replaced.
/// threads: one; blocks on files.  errors: kGeneric, one line. Nothing changes before Folder::commit.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/fulmar/site/certificates.h"
#include "apps/fulmar/site/steps.h"
#include "fulmar/link_peer.h"
#include "layout/link_counters.h"
#include "secure/crypto.h"

namespace fulmar::site {

inline constexpr std::string_view kSecureSuffix = ".secure";
inline constexpr const char* kAuthorityFolder = "authority";

class Keyring {
  public:
    /// The folder outlives it. `cluster` ends the names of a new deployment. A new authority may sign only
    /// for those, and for the domains and networks of `hosts`, which are names and IP addresses.
    Keyring(Folder& folder, std::string cluster, std::vector<std::string> hosts = {})
        : folder_(&folder), cluster_(std::move(cluster)), hosts_(std::move(hosts)) {}
    /// Such a deployment lists its hosts nowhere, so a new authority may sign for all private ranges too.
    [[nodiscard]] static Keyring hand_made(
        Folder& folder, std::string cluster, std::vector<std::string> hosts);

    /// Returns the secure-dirs' paths.
    [[nodiscard]] std::vector<std::string> dirs() const;
    /// Returns whether the folder is a single secure-dir itself.
    [[nodiscard]] bool is_secure_dir() const { return folder_->has("certificate.pem") && dirs().empty(); }
    /// Takes the NAME of a secure-dir, or the name in its certificate.
    [[nodiscard]] Result<std::string> dir_of(const std::string& name) const;
    [[nodiscard]] std::optional<CertificateFacts> certificate_in(const std::string& dir) const;
    /// Returns nothing unless the page has a sound certificate of its own.
    [[nodiscard]] std::optional<CertificateFacts> page_certificate_in(const std::string& dir) const;
    /// Returns the role that a secure-dir's own file `roles` gives it.
    [[nodiscard]] Result<LinkRole, layout::LinkRefusal> role_in(const std::string& dir) const;
    /// errors: a driver could not start with these files.
    [[nodiscard]] Result<LinkRole> usable_role_in(const std::string& dir) const;
    /// Returns the role that it has, or would have without the `deny` lines.
    [[nodiscard]] std::optional<LinkRole> granted_in(const std::string& dir) const;
    [[nodiscard]] bool is_denied(const std::string& dir) const;
    /// Returns the secure-dirs whose `roles` give it a role, except those that are denied themselves.
    [[nodiscard]] std::vector<std::string> dirs_admitting(const std::string& dir) const;
    /// Returns the secure-dirs that a word of a `deny` line names.
    [[nodiscard]] std::vector<std::string> dirs_named_by(const std::string& peer) const;
    /// Returns whether this folder's authority has issued its certificate, and no other key lies beside that.
    [[nodiscard]] bool is_own(const std::string& dir) const;
    [[nodiscard]] bool has_token(const std::string& dir) const;
    /// Returns the subfolders whose machines have other roles, certificates or tokens, as far as `deploy`
    /// knows.
    [[nodiscard]] std::vector<std::string> undeployed() const;
    /// Returns what `deploy` puts into a subfolder's file `deployed` for that.
    [[nodiscard]] std::string changing_files(const std::string& dir) const;
    /// errors: the folder's authority is limited to other domains or networks.
    [[nodiscard]] Status check_may_sign(const std::string& host) const;
    /// Returns the last step of an unfinished change of the authority.
    [[nodiscard]] std::optional<Rotation> rotation() const;

    /// The first secure-dir brings an authority. Without the authority's key, a later one gets no
    /// certificate. The first tenant brings its role's line to each `roles`, since older drivers reject it.
    /// A tenant reaches no application yet. The certificate lacks the addresses for which the authority may
    /// not sign.
    [[nodiscard]] Status add(const std::string& dir, LinkRole role, std::vector<std::string> addresses);
    /// Gives one of its own secure-dirs a certificate for a page at these hosts, unless it has just that. It
    /// leaves out those for which the authority may not sign, and makes none if the link's names all.
    [[nodiscard]] Status keep_page_certificate(const std::string& dir, const std::vector<std::string>& hosts);
    /// Gives one of its own secure-dirs new keys and certificates, and the token if it has lost that.
    [[nodiscard]] Status renew(const std::string& dir, int days);
    /// `peer` is a word of a `deny` line. Returns whether a file has changed.
    [[nodiscard]] Result<bool> set_denied(const std::string& peer, bool denies);
    /// Lets the tenant of this secure-dir write only to these applications.
    [[nodiscard]] Status set_reach(const std::string& dir, const std::vector<std::string>& applications);
    /// Gives a plain site its token, which the secure-dirs share if it is sealed later.
    [[nodiscard]] Status keep_plain_token() { return give_token("secrets"); }
    /// Denied secure-dirs keep the former one.
    [[nodiscard]] Status replace_token();
    /// Takes the next step.
    [[nodiscard]] Result<Rotation> rotate_authority();

  private:
    /// Returns what `roles` judges. Its authorities are known only if its files are usable.
    [[nodiscard]] std::optional<secure::Certificate> judged_in(const std::string& dir) const;
    [[nodiscard]] std::string new_name(const std::string& dir, LinkRole role) const;
    /// Returns whether the present or the former authority has issued it.
    [[nodiscard]] bool is_ours(const std::string& certificate) const;
    [[nodiscard]] bool has_own_certificate(const std::string& dir) const;
    [[nodiscard]] NameConstraints constraints_of(const std::string& authority_dir) const;
    /// They cover the hosts, the names that `roles` leads to, and all that a rotation renews.
    [[nodiscard]] NameConstraints new_constraints() const;
    /// The token opens the members' pages, so a tenant never gets it.
    [[nodiscard]] bool is_tenant(const std::string& dir) const {
        return granted_in(dir) == LinkRole::kTenant;
    }
    /// Makes each `roles` give the role of a tenant to this name.
    [[nodiscard]] Status grant_tenants(const std::string& name);
    /// Returns the members' file `tenants`, or nothing before the first tenant that has a reach.
    [[nodiscard]] std::optional<std::string> tenants_text() const;
    /// Copies another secure-dir's token, or draws the first one.
    [[nodiscard]] Status give_token(const std::string& dir);
    [[nodiscard]] Status add_first(const std::string& dir);
    [[nodiscard]] Status issue_into(const std::string& dir, const Subject& subject, int days);
    [[nodiscard]] Result<Identity> identity_in(const std::string& dir) const;
    void write_identity(const std::string& dir, const Identity& identity);
    [[nodiscard]] Status trust_next_authority();
    [[nodiscard]] Status use_next_authority();
    [[nodiscard]] Status drop_former_authority();

    // keyring_pages.cc
    [[nodiscard]] std::string page_text(const std::string& dir) const;
    [[nodiscard]] Status issue_page_into(
        const std::string& dir, const std::set<std::string>& hosts, int days);
    [[nodiscard]] Status renew_page(const std::string& dir, int days);
    void remove_page(const std::string& dir);

    Folder* folder_;
    std::string cluster_;
    std::vector<std::string> hosts_;
    bool is_hand_made_ = false;
};

}  // namespace fulmar::site
