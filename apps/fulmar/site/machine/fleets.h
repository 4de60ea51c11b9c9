/// The real machines of `fulmar site deploy` and `fulmar site install`.
/// threads: one; blocks.
#pragma once

#include <memory>

#include "apps/fulmar/site/deploy/fleet.h"
#include "apps/fulmar/site/deploy/machine.h"
#include "apps/fulmar/site/machine/deploy_output.h"

namespace fulmar::cli {

/// These fleets throw it after SIGINT or SIGTERM. An error would count as a dead machine, and the deploy
/// would plan on without that.
struct DeployInterrupted {};

/// The arguments outlive the fleets.
[[nodiscard]] std::unique_ptr<site::Fleet> fleet_over_ssh(DeployOutput& output);
[[nodiscard]] std::unique_ptr<site::Fleet> fleet_of_one(site::Machine& machine, DeployOutput& output);

}  // namespace fulmar::cli
