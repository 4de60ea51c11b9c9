/// The flags that members with a container exchange, and their rule for empty snapshots.
/// threads: values.
#pragma once

#include <cstdint>

namespace fulmar::cluster {

// The bits of PeerHealth::layer_state.
inline constexpr std::uint8_t kContainerHasThrown = 1;
inline constexpr std::uint8_t kAuthenticatorIsAbsent = 2;
inline constexpr std::uint8_t kNeedsEmptySnapshots = 4;

/// Whether a snapshot to which the service has written nothing may replace the log.
enum class Emptiness : std::uint8_t {
    kNever,
    kNotYet,  ///< It does so only for a member that cannot catch up otherwise.
    kCounts,
};

}  // namespace fulmar::cluster
