/// Describes how a process is placed (kernel bypass, pinned core, spinning), and which settings would make it
/// faster. A slow placement is never a trouble.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "layout/placement.h"

namespace fulmar::health {

[[nodiscard]] inline std::string placement_text(const layout::Placement& of, bool is_throttled = false) {
    using enum layout::Placement::Network;
    const std::string network = of.network == kBypass          ? "kernel bypass"
                                : of.network == kThroughKernel ? "DPDK through the kernel"
                                                               : "kernel sockets";
    const std::string core = of.cpu < 0 ? "not pinned"
                                        : "pinned to " + std::string(of.shares_core ? "shared " : "") +
                                              "cpu " + std::to_string(of.cpu);
    return network + ", " + core +
           (is_throttled  ? ", paused by a CPU quota"
               : of.spins ? ", spinning"
                          : ", not spinning");
}

/// party: such as `member` or `replica`. Returns an empty text if the placement is the fastest already.
[[nodiscard]] inline std::string placement_remedy(const layout::Placement& of, std::string_view party) {
    using enum layout::Placement::Network;
    const std::string start = party == "gateway" || party == "program" ? "--fulmar-"
                              : party == "replica"                     ? "--"
                                                                       : "";
    std::string remedy;
    const auto add = [&remedy](const std::string& step) { remedy += (remedy.empty() ? "" : " and ") + step; };
    if (of.network != kBypass) {
        add(party == "replica" ? "a driver with a pci or af_xdp port"
                               : "a pci or af_xdp `" + start + "port`");
    }
    if (of.cpu < 0 || of.shares_core) {
        add("a `" + start + "cpu`" + (of.shares_core ? " of its own" : ""));
    } else if (!of.spins) {
        add("`" + start + "idle` at spin");
    }
    return remedy.empty() ? "" : "faster with " + remedy;
}

[[nodiscard]] inline std::string placement_line(
    const layout::Placement& of, std::string_view party, bool is_throttled = false) {
    const std::string remedy = placement_remedy(of, party);
    return placement_text(of, is_throttled) + (remedy.empty() ? "" : "; " + remedy);
}

}  // namespace fulmar::health
