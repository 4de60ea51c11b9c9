/// The promises of site_world.h that concern one step or one deploy. They look only at the models and at the
/// folder's files.
/// threads: one.
#pragma once

#include <map>
#include <string>

#include "apps/fulmar/site/deploy/deployment.h"
#include "tests/sim/site/cluster.h"

namespace fulmar::site::model {

/// Construct it before a step, and ask it afterwards.
class StepOracle {
  public:
    StepOracle(Run& run, Cluster& cluster, Computer& computer);

    /// The step may end only the denials `ended`.
    void check_nothing_went_back(const Denials& ended) const;
    void check_secrets() const;
    void check_service_goes_on() const;

  private:
    Run& run_;
    Cluster& cluster_;
    Computer& computer_;
    Generations generations_;
    std::map<std::string, Denials> denials_;
    bool had_quorum_ = false;
    bool had_replica_ = false;
};

/// It judges a deploy that has ended.
class DeployOracle {
  public:
    DeployOracle(Run& run, Cluster& cluster, Site& site, const DeployOptions& options)
        : run_(run), cluster_(cluster), site_(site), options_(options) {}

    /// For status 0.
    void check_arrival(const Plan& rest) const;
    void check_part(const std::string& part, Computer& computer, const Plan& rest) const;
    /// For a deploy that nothing has interrupted. The folder had `denials` when it began.
    void check_denials_arrived(const Denials& denials) const;

  private:
    [[nodiscard]] bool is_denied(const std::string& part) const;
    [[nodiscard]] Words machines_asked(const std::string& part) const;
    /// Returns the subfolder's files by their paths on a machine.
    [[nodiscard]] std::map<std::string, Blob> files_of(const std::string& part) const;
    [[nodiscard]] Words units_of(const std::string& part) const;
    void check_no_other_units() const;

    Run& run_;
    Cluster& cluster_;
    Site& site_;
    const DeployOptions& options_;
};

}  // namespace fulmar::site::model
