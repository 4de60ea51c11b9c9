/// Chooses the address at which other machines can answer a program.
/// threads: any that may use the client's waiting functions.
#pragma once

#include <string>
#include <string_view>

#include "fulmar/client.h"
#include "fulmar/result.h"

namespace fulmar {

/// The default of all options that say where a program is reached.
inline constexpr std::string_view kLocalChannel = "aeron:udp?endpoint=localhost:0";

/// Returns `aeron:udp?endpoint=ADDRESS:0` with the address from which the client's media driver reaches the
/// endpoints, or kLocalChannel if they are on loopback. It may wait for a name server and for the driver.
/// endpoints: `host:port` or `id=host:port`, separated by commas. The first that has a route decides.
/// errors: kUnknownHost if none resolves or has a route, which may change; kInvalidChannel if none is
/// `host:port`.  (drivers/client_runtime)
[[nodiscard]] Result<std::string> channel_reaching(Client& client, std::string_view endpoints);

}  // namespace fulmar
