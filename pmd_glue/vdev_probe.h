/// Makes a virtual device of DPDK.
/// threads: the one that makes the device's control calls.
#pragma once

#include <string>

namespace fulmar::pmd_glue {

/// name: such as `net_memif0`.
[[nodiscard]] bool has_vdev_driver(const std::string& name);

/// Returns what rte_vdev_init() does.
/// is_fanout_taken: this process reads an af_packet device's interface already, and the two would split its
/// frames.
[[nodiscard]] int probe_vdev(const std::string& name, const std::string& arguments, bool is_fanout_taken);

}  // namespace fulmar::pmd_glue
