/// Why DPDK did not take a PCI device. It probes devices while it starts, only logs a failure, and goes on.
/// threads: any.
#pragma once

#include <span>
#include <string>

namespace fulmar::pmd_glue {

/// One line with DPDK's reason and, where we know it, the fix. `complaints` are the errors that DPDK logged
/// while it started, oldest first.
[[nodiscard]] std::string explain_probe_failure(
    const std::string& address, std::span<const std::string> complaints);

}  // namespace fulmar::pmd_glue
