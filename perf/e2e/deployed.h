/// `fulmar-perf sequencer --cluster`: measures a cluster that somebody has deployed, and leaves it as it was,
/// except for its log (lib/decisions/0135).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "perf/e2e/cluster.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

inline constexpr const char* kGuestApplication = "fulmar-perf";
inline constexpr const char* kGuestGateway = "fulmar-perf-gateway";

struct DeployedOptions {
    std::optional<std::string> cluster;  ///< the cluster file, or its folder
    std::string admin;                   ///< one whose login may retire names; empty: the same
    std::string role = "both";           ///< or `gateway`, or `application`
    bool allows_others = false;
    std::string out = "fulmar-perf-report";
    std::vector<std::string> machines;  ///< whose doctors are asked; empty: the members'
    std::string program;                ///< as this one was called
};

/// Exit status: 0 pass, 1 a check failed or a name is left, 2 it could not run.
int run_deployed(Options options, ClusterOptions cluster, const DeployedOptions& deployed);

}  // namespace fulmar::perf
