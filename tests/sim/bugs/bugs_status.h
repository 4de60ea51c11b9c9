/// Gives a simulated operator the troubles that `fulmar sequencer status` prints, by the tool's own code.
/// threads: one.
#pragma once

#include "health/trouble.h"
#include "tests/sim/cluster_host.h"

namespace fulmar::sim {

/// The host's member runs.
[[nodiscard]] cluster::Layer& layer_of(ClusterHost& host);
/// The most severe trouble comes first.
[[nodiscard]] Result<health::Troubles> read_troubles(ClusterHost& host);

}  // namespace fulmar::sim
