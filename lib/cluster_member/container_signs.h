/// The flags that members with a container exchange, and their rule for empty snapshots.
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace fulmar::cluster {

// The bits of PeerHealth::layer_state.
inline constexpr std::uint8_t kContainerHasThrown = 1;
inline constexpr std::uint8_t kAuthenticatorIsAbsent = 2;
inline constexpr std::uint8_t kNeedsEmptySnapshots = 4;
/// Its service is declared to have state, and has not started from an empty snapshot.
inline constexpr std::uint8_t kHasKeptState = 8;
inline constexpr std::uint8_t kHasLostState =
    16;  ///< It has started so, and another member has kHasKeptState.
inline constexpr std::uint8_t kJudgesEmptySnapshots = 128;  ///< Only members up to 0.4.0 lack it.

/// Whether a snapshot to which the service has written nothing may replace the log.
enum class Emptiness : std::uint8_t {
    kNever,
    kNotYet,  ///< It does so only for a member that cannot catch up otherwise.
    kCounts,
};

/// What a member does with the snapshot whose event it has applied.
struct SnapshotUse {
    /// Whether it stores its own, or else fetches another's. It is empty where the member's role decides.
    std::optional<bool> stores{};
    /// If it is not empty, the snapshot fails for this reason. Its file is kept as the *spare*, which becomes
    /// a snapshot when empty ones count.
    std::string_view why_spare{};
    bool fails = false;  ///< It fails for another reason, so an earlier spare is still of use.
};

}  // namespace fulmar::cluster
