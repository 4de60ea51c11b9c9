/// Blocking and waking on Linux: ppoll, an eventfd within the process, and named pipes between processes.
#pragma once

#include "port/wakeups.h"

namespace fulmar::drivers {

/// It has no state, and lives until the process ends.
[[nodiscard]] port::Wakeups& system_wakeups();

}  // namespace fulmar::drivers
