/// What the kernel itself says of processors. It needs no library.
/// threads: any; reads files, so never on a data path.
#pragma once

#include <vector>

#include "pmd_glue/placement.h"

namespace fulmar::pmd_glue {

/// The machine's processors with their cores, all on node 0. Without /sys, each is a core of its own.
[[nodiscard]] std::vector<CpuInfo> online_cpus();

/// Marks the isolated processors, and keeps those that the calling thread may use.
[[nodiscard]] std::vector<CpuInfo> usable_of(std::vector<CpuInfo> machine);

/// Those that systemd's own affinity leaves out although the kernel does not isolate them, as tuned sets it.
[[nodiscard]] std::vector<int> cpus_kept_by_systemd();

}  // namespace fulmar::pmd_glue
