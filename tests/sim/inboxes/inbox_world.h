/// A sequencer with gateways of all kinds, and one scene that tries an inbox. The seed's remainder chooses
/// the scene: a pause that makes the leader drop deliveries, a fence, a distant sharer of a name, a restart
/// from a snapshot, a gateway that never reads, a lost tail, resumptions, a slow gateway, or drawn troubles.
///
/// On sealed links the scene is always the last one. The gateways' machine is then a tenant's, and one of its
/// processes asks for what a tenant may not have.
///
/// What must hold: inbox_stage.h. A gateway that reads nothing delays nobody, and becomes gone. A slow one
/// that keeps reading never does. In the end every order has its answer, and every bookmark is at the log's
/// end.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "tests/sim/profiles.h"

namespace fulmar::sim {

inline constexpr auto kInboxCountNames =
    std::to_array<std::string_view>({"inbox_message", "inbox_fetch", "gateway_resumed"});

/// sealed: null: its packets are plain.
[[nodiscard]] RunResult run_inbox_world(std::uint64_t seed, bool verbose, SealedCounts* sealed);

}  // namespace fulmar::sim
