/// Checks a member's `secure-dir` and its ports before it starts.
/// threads: start-up. It may wait for a name server.
#pragma once

#include "drivers/driver_runtime/driver_settings.h"
#include "drivers/node_runtime/node.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

/// has_log: the directory has a log, which keeps its `log-mtu`.
/// errors: the driver's name has not the role member, or a sealed frame of the log fits into no packet.
[[nodiscard]] Status check_links(const NodeOptions& options, const DriverSettings& driver, bool has_log);

/// errors: other machines reach the member, and could pose as its clients or as members.
[[nodiscard]] Status check_closed(const NodeOptions& options, layout::LinkMode mode, bool has_key);

/// Returns the address of a member that none of the driver's ports reaches, or an empty text.
[[nodiscard]] std::string unrouted_member(const NodeOptions& options, const DriverSettings& driver);

/// Debian's installer gives a host's own name the address 127.0.1.1. That is no error, since the other
/// members may run on the same machine. Returns an empty text if there is nothing to warn of.
[[nodiscard]] std::string loopback_warning(const cluster::MemberOptions& member);

}  // namespace fulmar::drivers
