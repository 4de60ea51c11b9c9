/// Finds the settings that were given to a driver inside a program, and have no effect there.
/// threads: start-up.
#pragma once

#include <string>
#include <vector>

#include "config/settings_loader.h"
#include "drivers/driver_runtime/driver_settings.h"

namespace fulmar::drivers {

/// Adds a line for each to `settings.notes`. It leaves out what the environment says, which other drivers of
/// the machine may need.
void note_unused_settings(const config::SettingsLoader& loader, DriverSettings& settings);

/// The same for what a member or an archive does not use of its driver, whose `settings` are NAME=VALUE each.
/// A `cpu` that is not empty takes the place of `cpus` among them. Returns the lines.
[[nodiscard]] std::vector<std::string> settle_daemon_settings(
    const std::string& cpu, std::vector<std::string>& settings);

}  // namespace fulmar::drivers
