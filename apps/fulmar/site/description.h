/// A site as site.toml describes it (lib/decisions/0140). apps/manual/reference/site.md lists the keys.
/// threads: values.  errors: kGeneric, one line that names the key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/site/hosts.h"
#include "apps/fulmar/site/settings.h"
#include "layout/link_counters.h"

namespace fulmar::site {

/// In a table of settings, this key lists derived settings that are left out. An entry `KEY=ITEM` leaves out
/// one item of a list.
inline constexpr std::string_view kWithout = "without";

struct Member {
    static constexpr int kUsualPrefix = 24;

    int id = 0;
    Host host;
    std::string ssh{};   ///< empty: its address
    std::string page{};  ///< empty: the host of `ssh`
    std::string port{};  ///< empty: kernel sockets
    int prefix = kUsualPrefix;
    std::string cpus{};
    /// It had no vote when a deploy last saw the cluster, or was no member yet.
    bool is_learner = false;
    /// The entry stays, because an id is never used again.
    bool is_removed = false;
    /// The name in a removed member's certificate, until that is denied.
    std::string to_deny{};
    Settings settings{};
    Settings replicas{};  ///< for each application, a table that changes its cluster file
    /// A deploy adds a member that has one to the cluster, as a learner.
    std::string zone{};
    /// Its replicas write only once it has a vote.
    bool is_standby = false;
    /// It was added, and no deploy has seen it in the cluster yet.
    bool is_newcomer = false;
    std::string router{};  ///< of its port

    [[nodiscard]] std::string folder() const { return host_folder(id); }
    /// Returns `port` with the address and the router, unless it has its own.
    [[nodiscard]] std::string whole_port() const;
    [[nodiscard]] std::string machine() const { return ssh.empty() ? host.name : ssh; }
    [[nodiscard]] std::string page_host() const { return page.empty() ? host_of_machine(machine()) : page; }
};

struct Build {
    std::string application;
    std::uint32_t version = 0;
    Words options{};

    [[nodiscard]] std::string name() const { return application + ".v" + std::to_string(version); }
};

struct Gateway {
    std::string name;
    Words machines{};
    bool is_tenant = false;
    /// Its login may run the application of the same name.
    bool has_application = false;
    Settings settings{};  ///< of its cluster file
    Settings driver{};
};

/// A request to replace histories by another one. It lasts until all members have the new one.
struct Restore {
    std::string history;
    Words replaces{};
    /// The voters have their copies, and no further one is given out.
    bool is_placed = false;
    Words waiting{};  ///< the subfolders of the members that join with empty directories

    bool operator==(const Restore&) const = default;
};

struct Description {
    std::string name;
    layout::LinkMode round = layout::LinkMode::kRequire;
    bool has_shared_user = false;
    Words operators{};
    Words readers{};
    /// These may still have services of the site.
    Words former_machines{};
    Settings settings{};            ///< of all members
    std::vector<Member> members{};  ///< by id
    std::vector<Build> builds{};
    std::vector<Gateway> gateways{};
    Words backup_machines{};
    Settings backup{};
    std::optional<Restore> restore{};

    [[nodiscard]] bool is_sealed() const { return round != layout::LinkMode::kOff; }
    /// Returns the members that are not removed.
    [[nodiscard]] std::vector<const Member*> hosts() const;
    [[nodiscard]] Member* member_of(const std::string& folder);
    [[nodiscard]] Gateway* gateway(const std::string& gateway_name);
    /// Returns those that the hosts run, in the order in which they get processors.
    [[nodiscard]] Words applications() const;
    /// Returns the subfolders that are installed on machines, the members' first.
    [[nodiscard]] Words parts() const;
    [[nodiscard]] Words machines_of(const std::string& part) const;
    [[nodiscard]] Words users() const;
    [[nodiscard]] Words logins() const;
};

/// Takes a list such as `2-3,6`.
[[nodiscard]] Result<std::vector<int>> parse_cpus(const std::string& text);

// description_text.cc
[[nodiscard]] Result<Description> described_by(const Settings& keys);
[[nodiscard]] Settings keys_of(const Description& site);

/// errors: names collide, or a value could not be rendered.
[[nodiscard]] Status check(const Description& site);

/// Returns one line if a host's port lacks an address of its own or a router, and else nothing.
[[nodiscard]] std::string router_warning(const Description& site);

}  // namespace fulmar::site
