/// The flags that members with a container exchange.
/// threads: values.
#pragma once

#include <cstdint>

namespace fulmar::cluster {

// The bits of PeerHealth::layer_state. Members of 0.5.0 also send 4, 8 and 16.
inline constexpr std::uint8_t kContainerHasThrown = 1;
inline constexpr std::uint8_t kAuthenticatorIsAbsent = 2;
/// A member of 0.5.0 lets empty snapshots count beside one that does not send it.
inline constexpr std::uint8_t kJudgesEmptySnapshots = 128;

}  // namespace fulmar::cluster
