/// Chooses the address at which other machines can answer a program.
/// threads: any thread that may call the client's blocking functions.
#pragma once

#include <string>
#include <string_view>

#include "fulmar/client.h"
#include "fulmar/result.h"

namespace fulmar {

/// The default of every option that names the channel on which a program receives answers.
inline constexpr std::string_view kLocalChannel = "aeron:udp?endpoint=localhost:0";

/// Returns `aeron:udp?endpoint=ADDRESS:0` with the address from which the client's media driver reaches the
/// endpoints, or kLocalChannel if they are on loopback. The call may wait for a name server and for the
/// driver.  (drivers/client_runtime)
/// `endpoints` has `host:port` or `id=host:port`, separated by commas. The first one that has a route is
/// used.
/// errors: ErrorCode::kUnknownHost if no endpoint both resolves and has a route, which may be temporary;
/// ErrorCode::kInvalidChannel if no endpoint has the form `host:port`.
[[nodiscard]] Result<std::string> channel_reaching(Client& client, std::string_view endpoints);

}  // namespace fulmar
