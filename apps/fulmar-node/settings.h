/// The settings of a cluster's member, as a rule one TOML file each.
///
///     id = 0
///     dir = "/data/node0"
///     services = ["kv"]
///     [members]                     # where each is reached: this port and the three behind it
///     0 = "10.0.0.1:20000"          # clients, consensus, log, catch-up
///     1 = "10.0.0.2:20000"
///     2 = "10.0.0.3:20000"
///     [ingress]                     # where clients reach them, if members have a network of their own
///     0 = "192.0.2.1:20000"
///
/// threads: start-up.
#pragma once

#include <string>
#include <vector>

#include "config/settings_loader.h"
#include "drivers/node_runtime/node.h"
#include "fulmar/result.h"

namespace fulmar::noded {

[[nodiscard]] config::SettingTable setting_table(drivers::NodeOptions& options);
/// Whose names a member reads, and that its environment stands below file and flags.
[[nodiscard]] config::SettingScope setting_scope();

/// Sets the defaults that depend on `services`.
void follow_services(const config::SettingsLoader& loader, drivers::NodeOptions& options);

/// Returns the loader's warnings, and those about keys that are missing.
[[nodiscard]] std::vector<std::string> warnings(
    const config::SettingsLoader& loader, const drivers::NodeOptions& options);

/// Once all is loaded: what the driver inside is told, and what can only be judged together.
/// errors: kGeneric, one line.
[[nodiscard]] Status complete(const config::SettingsLoader& loader, drivers::NodeOptions& options);

}  // namespace fulmar::noded
