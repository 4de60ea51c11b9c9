/// Asks and commands systemd through `systemctl`. Machine has the same functions.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <string>

#include "apps/fulmar/site/deploy/machine.h"

namespace fulmar::site::local {

[[nodiscard]] UnitState state_of(const std::string& unit);
/// Returns the settings that the unit's next start gets as variables, as NAME=VALUE each.
[[nodiscard]] Words variables_of(const std::string& unit);
[[nodiscard]] Status control(Control what, const std::string& unit);

}  // namespace fulmar::site::local
