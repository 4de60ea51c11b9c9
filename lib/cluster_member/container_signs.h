/// The bits of PeerHealth::layer_state in a cluster whose service runs in a container.
/// threads: values.
#pragma once

#include <cstdint>

namespace fulmar::cluster {

inline constexpr std::uint8_t kContainerHasThrown = 1;
inline constexpr std::uint8_t kAuthenticatorIsAbsent = 2;
inline constexpr std::uint8_t kNeedsEmptySnapshots = 4;

}  // namespace fulmar::cluster
