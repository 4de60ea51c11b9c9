/// Identifies a snapshot whose state may be wrong, because the replica that took it has since differed from
/// other replicas (lib/decisions/0122).
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>

#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

/// The most doubts that a leader remembers for an application, and that one list in a message holds.
inline constexpr std::size_t kDoubtsMax = 64;

/// A doubt applies to every snapshot with this index and state hash, in a replica's folder or on the members.
struct Doubt {
    std::uint64_t index = 0;
    std::uint64_t state_hash = 0;
    std::uint64_t shown_at = 0;  ///< the index at which the snapshot's replica differed from others, or 0
    bool is_outvoted = false;    ///< That replica agreed with the order, but most others did not.

    [[nodiscard]] bool covers(const KeptSnapshot& snapshot) const {
        return snapshot.place.index == index && snapshot.state_hash == state_hash;
    }
    bool operator==(const Doubt&) const = default;
};

}  // namespace fulmar::sequencer
