/// `fulmar init` writes the folder from which a cluster is deployed, and `fulmar site` and `fulmar secure`
/// change it.
#pragma once

#include "apps/fulmar/command.h"
#include "apps/fulmar/site/description.h"

namespace fulmar::cli {

Run add_init(CLI::App& app);
Run add_site(CLI::App& app);
Run add_secure(CLI::App& app);

inline constexpr const char* kFirstZone = "main";
inline constexpr const char* kStandbyZone = "standby";

/// Returns a member like `model` for each host. `machines` is empty, or has one for each.
[[nodiscard]] Result<std::vector<site::Member>> members_on(
    const site::Words& hosts, const site::Words& machines, const site::Member& model);
/// Adds --port, --prefix, --router and --cpus.
void add_host_options(CLI::App& verb, site::Member& host);

// machine/verbs.cc. These are verbs of `fulmar site`.
Run add_site_deploy(CLI::App& group);
Run add_site_install(CLI::App& group);
/// `deploy` runs it on each machine.
Run add_site_machine(CLI::App& group);

}  // namespace fulmar::cli
