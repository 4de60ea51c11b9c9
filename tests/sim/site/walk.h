/// The operators and the faults of one seed.
/// threads: one.
#pragma once

#include <optional>
#include <set>

#include "tests/sim/site/session.h"

namespace fulmar::site::model {

class Walk {
  public:
    Walk(std::uint64_t seed, bool verbose);

    [[nodiscard]] sim::RunResult run() &&;

  private:
    void draw_event();
    void pass_moments(int count);
    /// Returns the ids for --supersede: those that the machines have last.
    [[nodiscard]] Words last_generations();
    void draw_deploy(Desk& desk, DeployOptions options = {});
    void draw_install();
    void use_other_folder();
    void lose_folder();
    void decide();
    void converge();

    // walk_hosts.cc
    void add_host();
    void remove_host(const Member& member, bool is_gone);
    void draw_removal();
    void give_commands();
    void draw_restore();
    void draw_recovery();
    /// Returns whether the newest cluster could still get a quorum without that member's log.
    [[nodiscard]] bool can_spare(int member);
    [[nodiscard]] bool is_restoring() const;

    // walk_zones.cc
    void add_standby();
    /// The other zone gets the votes by a move or by a takeover.
    void draw_change_of_zone();

    // walk_faults.cc
    void draw_fault();
    void take_away(Computer& computer);
    void damage(Computer& computer);
    void lose_disk();
    void deploy_without_disks();
    void end_faults();

    const bool has_zones_;
    Run run_;
    Cluster cluster_;
    Desk desk_;
    /// A second operator's copy of the folder.
    std::optional<Desk> other_;
    /// It has the same hosts and restores. Whoever supersedes with one that has not must put them right by
    /// hand, so the walk does not do that.
    bool may_other_supersede_ = false;
    std::set<int> lost_disks_;
};

}  // namespace fulmar::site::model
