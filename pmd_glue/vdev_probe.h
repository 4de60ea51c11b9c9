/// Makes a virtual device of DPDK.
/// threads: the one that makes the device's control calls.
#pragma once

#include <string>

namespace fulmar::pmd_glue {

/// name: such as `net_memif0`.
[[nodiscard]] bool has_vdev_driver(const std::string& name);

/// Returns what rte_vdev_init() does.
[[nodiscard]] int probe_vdev(const std::string& name, const std::string& arguments);

}  // namespace fulmar::pmd_glue
