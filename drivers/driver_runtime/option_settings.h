/// Turns a program's MediaDriverOptions into a driver's settings.
/// threads: any, while no other one changes the environment.
#pragma once

#include <vector>

#include "drivers/driver_runtime/media_driver.h"

namespace fulmar::drivers {

/// Returns the variables that apply to this driver, and then a null. Those of encrypted links apply to every
/// driver in a process, so that none stays plain by mistake.
[[nodiscard]] std::vector<const char*> variables_of(const MediaDriverOptions& options);

/// It expands a `~` in the options' `dir`.
[[nodiscard]] Result<DriverSettings> load_settings(MediaDriverOptions& options);

}  // namespace fulmar::drivers
