/// The folder from which a cluster is deployed (lib/decisions/0119). It has a subfolder for each member's
/// host, each gateway, operator and reader, and the backup. Their files are its only state.
/// threads: one; blocks on files.  errors: kGeneric, one line. Nothing changes before Folder::commit.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/site/folder.h"
#include "apps/fulmar/site/hosts.h"
#include "apps/fulmar/site/keyring.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {

struct Build {
    std::string program;
    /// If there are none, the application keeps those that it has.
    std::vector<std::string> options{};
};

class Site {
  public:
    /// Plans a new site in an empty `folder`, which outlives it. Only a plain one gets a key for its members.
    [[nodiscard]] static Result<Site> plan(
        Folder& folder, const std::string& name, const std::vector<Host>& hosts, bool is_plain);
    Site(Folder& folder, drivers::ClusterFile cluster) : folder_(&folder), cluster_(std::move(cluster)) {}

    [[nodiscard]] const std::string& name() const { return cluster_.name; }

    /// Asks the program for its application and version, and replaces the build that has the same. Another
    /// version runs beside the others. Returns the build's name, `APPLICATION.vVERSION`.
    [[nodiscard]] Result<std::string> put_build(const Build& build);
    [[nodiscard]] std::vector<std::string> builds_of(const std::string& application) const;
    [[nodiscard]] Status add_gateway(const std::string& gateway);
    /// A tenant's folder is like a gateway's. errors: also if the site does not require sealed links.
    [[nodiscard]] Status add_tenant(const std::string& tenant);
    /// Lets a gateway's login run the application of the same name, on the gateway's machines.
    [[nodiscard]] Status admit_application(const std::string& gateway);
    /// A user is an operator or a reader, whose folder is handed out and not installed.
    [[nodiscard]] Status add_user(const std::string& user, LinkRole role);
    /// Removes a gateway, a user, a build, or all builds of an application. An application's login goes with
    /// its last build. A removed driver is denied.
    [[nodiscard]] Status remove(const std::string& what);

    // site_hosts.cc
    /// Gives a new host the settings and programs of host0, unless it has a folder. Returns its member's id.
    [[nodiscard]] Result<int> add_host(const Host& host);

    // site_links.cc
    [[nodiscard]] Keyring keyring() const { return {*folder_, name()}; }
    [[nodiscard]] layout::LinkMode round() const;
    [[nodiscard]] Status set_round(layout::LinkMode next);
    /// Adds the secure-dirs and settings that the round needs. Call it after each change.
    [[nodiscard]] Status seal();
    /// Returns nothing unless the subfolder is a driver's.
    [[nodiscard]] std::optional<LinkRole> role_of(const std::string& machine) const;
    [[nodiscard]] std::vector<std::string> users() const;

    // site_secrets.cc. Each of these takes the next step.
    [[nodiscard]] Result<Rotation> rotate_key();
    [[nodiscard]] Result<Rotation> rotate_login(const std::string& login);

  private:
    static constexpr std::size_t kKeyBytes = 32;
    /// A gateway's folder has this file after admit_application().
    static constexpr const char* kApplicationMark = "/application";
    static constexpr const char* kTenantMark = "/tenant";

    [[nodiscard]] std::vector<std::string> hosts() const;
    /// Returns the path of a file that a machine gets in /etc/fulmar/NAME.
    [[nodiscard]] std::string in_etc(const std::string& machine, const std::string& file) const {
        return machine + "/etc/" + name() + "/" + file;
    }
    [[nodiscard]] std::string unit_of(const std::string& host, const std::string& build) const {
        return host + "/units/fulmar-replica@" + name() + "." + build + ".service";
    }
    [[nodiscard]] std::string settings_of(const std::string& host) const {
        return host + "/etc/fulmar-node-" + name() + ".toml";
    }
    [[nodiscard]] bool is_user(const std::string& machine) const {
        return folder_->has(machine + "/" + std::string(drivers::kClusterFileName));
    }
    void write_install(const std::string& machine);
    void add_machine(const std::string& machine, const std::string& unit);
    /// Returns the line of the login that a new subfolder gets.
    [[nodiscard]] Result<std::string> add_folder_login(std::string_view what, const std::string& machine);
    [[nodiscard]] Result<std::vector<std::string>> admins(const std::string& host) const;
    [[nodiscard]] Status set_admin(const std::string& login, bool is_admin);
    [[nodiscard]] Status remove_driver(const std::string& machine);
    /// Gives a machine the login and the cluster file of one client.
    void add_client(const std::string& machine, const std::string& client, const std::string& login_line,
        const std::string& driver);
    [[nodiscard]] std::vector<std::string> applications() const;
    [[nodiscard]] Status list_applications();
    /// Changes `sequencer.logins` where a member has that line. An older member would refuse the key.
    [[nodiscard]] Status name_logins(const std::string& removed = "");

    // site_hosts.cc
    /// Returns nothing for another subfolder than a member's.
    [[nodiscard]] std::optional<Host> host_of(const std::string& machine) const;
    /// Writes all but the member's settings, and returns the subfolder's name.
    std::string add_host_machine(int id, const Host& host);
    void add_member(int id, const std::vector<Host>& all, const std::string& mark, bool has_key);
    [[nodiscard]] Status copy_host(const std::string& machine);
    [[nodiscard]] Status tell_clients(int id, const Host& host);

    // site_links.cc
    [[nodiscard]] std::vector<std::string> cluster_files() const;
    [[nodiscard]] Status seal_machine(const std::string& machine, LinkRole role);

    // site_secrets.cc
    void write_for_members(const std::string& file, const std::string& text);
    /// Returns the lines of the members' file that begin with `login`, or all others.
    [[nodiscard]] Result<std::vector<std::string>> login_lines(
        const std::string& login, bool are_its_own) const;
    [[nodiscard]] Status set_login_lines(const std::string& login, const std::vector<std::string>& lines);
    /// Returns the line of the new login.
    [[nodiscard]] Result<std::string> add_login(const std::string& login);

    Folder* folder_;
    drivers::ClusterFile cluster_;
};

}  // namespace fulmar::site
