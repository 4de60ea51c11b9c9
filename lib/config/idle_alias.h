/// Marks the channel of a publication that may slow its heartbeats while it is idle (lib/decisions/0139). The
/// mark is a value of `alias`, because stock drivers and those of earlier releases accept that key and ignore
/// it.
/// threads: values.
#pragma once

#include <string_view>

namespace fulmar::config {

inline constexpr std::string_view kIdleAlias = "fulmar-mostly-idle";

}  // namespace fulmar::config
