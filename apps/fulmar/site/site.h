/// The folder from which a cluster is deployed (lib/decisions/0102). It has a subfolder for each member's
/// host, each gateway and the backup. Their files are its only state.
/// threads: one; blocks on files.  errors: kGeneric, one line. Nothing changes before Folder::commit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/site/folder.h"
#include "apps/fulmar/site/hosts.h"
#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::site {

struct Build {
    std::string program;
    /// If there are none, the application keeps those that it has.
    std::vector<std::string> options{};
};

/// A secret changes in three steps, and all machines get each step before the next one.
enum class Rotation : std::uint8_t { kAccepted, kUsed, kFormerDropped };

class Site {
  public:
    /// Plans a new site in an empty `folder`, which outlives it.
    [[nodiscard]] static Result<Site> plan(
        Folder& folder, const std::string& name, const std::vector<Host>& hosts);
    Site(Folder& folder, drivers::ClusterFile cluster) : folder_(&folder), cluster_(std::move(cluster)) {}

    [[nodiscard]] const std::string& name() const { return cluster_.name; }

    /// Asks the program for its application and version, and replaces the build that has the same. Another
    /// version runs beside the others. Returns the build's name, `APPLICATION.vVERSION`.
    [[nodiscard]] Result<std::string> put_build(const Build& build);
    [[nodiscard]] std::vector<std::string> builds_of(const std::string& application) const;
    [[nodiscard]] Status add_gateway(const std::string& gateway);
    /// Removes a gateway, a build, or all builds of an application. An application's login goes with its last
    /// build.
    [[nodiscard]] Status remove(const std::string& what);

    // site_secrets.cc. Each of these takes the next step.
    [[nodiscard]] Result<Rotation> rotate_key();
    [[nodiscard]] Result<Rotation> rotate_login(const std::string& login);

  private:
    static constexpr std::size_t kKeyBytes = 32;

    [[nodiscard]] std::vector<std::string> hosts() const;
    /// Returns the path of a file that a machine gets in /etc/fulmar/NAME.
    [[nodiscard]] std::string in_etc(const std::string& machine, const std::string& file) const {
        return machine + "/etc/" + name() + "/" + file;
    }
    [[nodiscard]] std::string unit_of(const std::string& host, const std::string& build) const {
        return host + "/units/fulmar-replica@" + name() + "." + build + ".service";
    }
    void add_machine(const std::string& machine, const std::string& role, const std::string& unit);
    void add_member(std::size_t id, const std::vector<Host>& all, const std::string& mark);
    /// Gives a machine the login and the cluster file of one client.
    void add_client(const std::string& machine, const std::string& client, const std::string& login_line,
        const std::string& driver);
    [[nodiscard]] Status list_applications();

    // site_secrets.cc
    [[nodiscard]] static Result<std::string> draw(std::size_t bytes);
    void write_for_members(const std::string& file, const std::string& text);
    /// Returns the lines of the members' file that begin with `login`, or all others.
    [[nodiscard]] Result<std::vector<std::string>> login_lines(
        const std::string& login, bool are_its_own) const;
    [[nodiscard]] Status set_login_lines(const std::string& login, const std::vector<std::string>& lines);
    /// Returns the line of the new login.
    [[nodiscard]] Result<std::string> add_login(const std::string& login);
    [[nodiscard]] Status begin_step();

    Folder* folder_;
    drivers::ClusterFile cluster_;
};

}  // namespace fulmar::site
