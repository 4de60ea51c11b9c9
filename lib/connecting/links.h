/// What clients of archives and clusters need to know about their driver's sealed links and shortages.
/// threads: the client's.
#pragma once

#include <string>

#include "config/channel_uri.h"
#include "fulmar/client.h"
#include "fulmar/time.h"

namespace fulmar::connecting {

/// Returns the channel with `peer=member` if the driver has sealed links. A channel that names a peer or is
/// plain stays as it is.
[[nodiscard]] config::ChannelUri to_members(const Client& client, config::ChannelUri channel);

/// A refused link is tried again every second, so a refusal that still holds is younger.
inline constexpr Duration kRefusalAge = seconds(3);

/// Returns the text to append to the error of a wait of this length. It is empty unless the driver has
/// refused a peer in that time, or was refused, or either of them lacks space for a buffer.
[[nodiscard]] std::string refusal_during(const Client& client, Duration wait);

}  // namespace fulmar::connecting
