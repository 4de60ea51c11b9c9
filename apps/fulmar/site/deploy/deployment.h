/// Brings machines up to date: it surveys them, plans, takes one step, and does that again. It records no
/// progress, so an interrupted deploy is just another state to start from.
/// threads: one; blocks.  errors: kGeneric, one line, if the folder cannot be read or written.
#pragma once

#include "apps/fulmar/site/deploy/fleet.h"

namespace fulmar::site {

/// The name of the one machine of install().
inline constexpr const char* kThisMachine = "this machine";

struct DeployReport {
    /// The last plan. Its failures include the reason for an early end.
    Plan rest;
    int steps_taken = 0;

    [[nodiscard]] bool passes() const { return rest.refusals.empty() && rest.failures.empty(); }
};

/// It saves and commits the site, except in a dry run or after a refusal.
[[nodiscard]] Result<DeployReport> deploy(Site& site, Fleet& fleet, const DeployOptions& options);
/// Installs a copy of one subfolder, which it does not change.
[[nodiscard]] Result<DeployReport> install(Folder& subfolder, Fleet& fleet, const DeployOptions& options);

}  // namespace fulmar::site
