/// Ports in a program that has started DPDK itself. Its log, its runtime folder, its threads' cores and
/// DPDK's end stay with the program.
/// threads: as start_eal().
#pragma once

#include <cstdint>

#include "fulmar/result.h"
#include "pmd_glue/eal.h"

namespace fulmar::pmd_glue {

/// Somebody in this process has started DPDK.
[[nodiscard]] bool is_eal_running();

/// start_eal() calls it instead of starting DPDK.
/// errors: kGeneric in a secondary process.
[[nodiscard]] Result<EalMode> adopt_eal(const EalOptions& options);

[[nodiscard]] bool is_eal_adopted();

[[nodiscard]] bool is_port_started(std::uint16_t port_id);

}  // namespace fulmar::pmd_glue
