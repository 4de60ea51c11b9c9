/// The machine on which this program runs, with systemd.
/// threads: one; blocks.
#pragma once

#include <memory>

#include "apps/fulmar/site/deploy/machine.h"

namespace fulmar::site {

/// errors: kGeneric, one line, if the user is not root or the machine has no systemctl.
[[nodiscard]] Result<std::unique_ptr<Machine>> open_local_machine();

}  // namespace fulmar::site
