/// A member's settings as a bug report may show them.
/// threads: start-up.
#pragma once

#include <string>
#include <vector>

#include "config/settings_loader.h"
#include "drivers/node_runtime/node.h"

namespace fulmar::noded {

/// Returns the version, and a line for each setting. The free text that a member passes on to a service, a
/// port or its driver may hold a secret, so it is left out.
[[nodiscard]] std::vector<std::string> public_settings(
    const config::SettingsLoader& loader, const drivers::NodeOptions& options);

}  // namespace fulmar::noded
