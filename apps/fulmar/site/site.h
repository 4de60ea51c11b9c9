/// The folder from which a cluster is deployed (lib/decisions/0140). Its state is the description, the
/// secrets, the builds and the secure-dirs. All else in the subfolders is rendered from those.
/// threads: one; blocks on files.  errors: kGeneric, one line. Nothing changes before Folder::commit.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "apps/fulmar/site/generations.h"
#include "apps/fulmar/site/hand_edits.h"
#include "apps/fulmar/site/keyring.h"
#include "apps/fulmar/site/roles_text.h"

namespace fulmar::site {

/// A subfolder has this file once a deploy has reached one of its machines.
inline constexpr const char* kDeployedFile = "/deployed";

/// Only a site that has this file founds its cluster. The deploy removes it before it does.
inline constexpr const char* kUnfoundedFile = "unfounded";

/// Who makes a change, and when. Both are single words.
struct Author {
    std::string name;
    std::string time;
};

class Site {
  public:
    /// Begins a site in an empty `folder`, which outlives it. Only a plain one gets a key for its members.
    [[nodiscard]] static Result<Site> create(Folder& folder, Description description);
    /// Takes the hand edits into the description. A released folder gets one first.
    [[nodiscard]] static Result<Site> open(Folder& folder);

    /// Makes the logins and certificates that the description needs, renders the subfolders, and begins a
    /// generation if the machines are to change. Call it after each change.
    [[nodiscard]] Status save(const Author& author);

    [[nodiscard]] const std::string& name() const { return site_.name; }
    [[nodiscard]] Folder& folder() const { return *folder_; }
    [[nodiscard]] const Description& description() const { return site_; }
    [[nodiscard]] Description& description() { return site_; }
    [[nodiscard]] const Generations& generations() const { return generations_; }
    [[nodiscard]] Generations& generations() { return generations_; }
    /// The next save() begins one even if nothing else has changed.
    void begin_generation() { needs_generation_ = true; }
    /// A new authority may also sign for `more_hosts`.
    [[nodiscard]] Keyring keyring(const Words& more_hosts = {}) const;
    /// Returns nothing unless the subfolder is a driver's.
    [[nodiscard]] std::optional<LinkRole> role_of(const std::string& part) const;
    /// Returns the words of all `deny` lines in the folder.
    [[nodiscard]] Denials denials() const;

    // site_changes.cc
    /// Replaces the build of the same version. Another version runs beside the others. Without options, the
    /// application keeps its own. `files` is one program with an empty path, or a folder with one of the
    /// build's name.
    [[nodiscard]] Status put_build(Build build, const std::map<std::string, Blob>& files);
    /// errors: also for a tenant if the site does not require sealed links.
    [[nodiscard]] Status add_gateway(const std::string& gateway, bool is_tenant = false);
    /// A user is an operator or a reader, whose folder is handed out and not installed.
    [[nodiscard]] Status add_user(const std::string& user, LinkRole role);
    /// Returns the id of the member at that address. A new one gets the port and the processors that all
    /// others have, unless it has its own.
    [[nodiscard]] Result<int> add_host(Member member);
    /// Adds learners in a zone of their own. The members that have none get `first_zone`.
    [[nodiscard]] Status add_standby(std::vector<Member> members, const std::string& first_zone);
    /// Removes a host, a gateway, a user, a build, or all builds of an application. An application's login
    /// goes with its last build. A removed driver is denied, and a host once it has left the cluster.
    [[nodiscard]] Status remove(const std::string& what);
    /// Only this ends a denial on the machines. Returns whether a file has changed.
    [[nodiscard]] Result<bool> set_denied(const std::string& peer, bool denies);
    void set_round(layout::LinkMode next);

    // site_secrets.cc. Each of these takes the next step.
    [[nodiscard]] Result<Rotation> rotate_key();
    [[nodiscard]] Result<Rotation> rotate_login(const std::string& login);

  private:
    Site(Folder& folder, Description description);

    [[nodiscard]] Status check_nothing_vanished() const;
    [[nodiscard]] Status check_role(const std::string& owner, const std::string& dir) const;
    [[nodiscard]] Status complete_secure_dirs();
    void note_former_machines();
    [[nodiscard]] Status write_description();
    [[nodiscard]] Status write_generations(const Author& author);

    // site_changes.cc
    [[nodiscard]] Status remove_host(Member& member);
    [[nodiscard]] Status remove_client(const std::string& client);
    [[nodiscard]] Status remove_builds(const std::string& what);
    /// errors: an application runs under that login.
    [[nodiscard]] Status drop_login(const std::string& login);

    // site_secrets.cc
    [[nodiscard]] Status draw_members_key();
    [[nodiscard]] Status complete_logins();
    /// errors: the operator has given somebody else a login of that name.
    [[nodiscard]] Status check_login_is_free(const std::string& login) const;
    /// Returns the lines of the members' file that begin with `login`, or all others.
    [[nodiscard]] Words login_lines(const std::string& login, bool are_its_own) const;
    void set_login_lines(const std::string& login, const Words& lines);

    Folder* folder_;
    Description site_;
    Settings written_;  // the keys that site.toml amounts to
    LastRendering last_;
    Generations generations_;
    Words deployed_to_;  // the machines as the last verb has left them
    bool needs_generation_ = false;
    bool is_removing_ = false;  // That is the way out of a wrong role, so it waits for no other.
    Words denial_notes_;        // for the next generation
};

}  // namespace fulmar::site
