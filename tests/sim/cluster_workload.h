/// A workload that uses a simulated cluster besides the clients of its key-value service.
/// threads: one.
#pragma once

#include <memory>
#include <vector>

#include "cluster_member/options.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/node.h"
#include "tests/sim/scheduler.h"
#include "tests/sim/trace.h"
#include "tests/sim/verdict.h"

namespace fulmar::sim {

/// What a workload sees of the world. It outlives the workload.
struct ClusterStage {
    const WorldTime& time;
    Scheduler& scheduler;
    Verdict& verdict;
    Trace& trace;
    SimNet& net;
    /// The members' machines, and behind them those of clients.
    const std::vector<std::unique_ptr<Node>>& nodes;
    const std::vector<std::unique_ptr<ClusterHost>>& hosts;
};

class ClusterWorkload {
  public:
    virtual ~ClusterWorkload() = default;
    /// Sets what it needs of members, before these are made.
    virtual void configure(cluster::MemberOptions& member) = 0;
    virtual void enter(const ClusterStage& stage) = 0;
    /// After each short step of the world, while things go wrong and when they do not any more.
    virtual void look(bool is_quiet) = 0;
    /// It brings trouble of its own, which needs a leader that has served for a while.
    [[nodiscard]] virtual bool needs_less_trouble() const = 0;
    /// It asks for nothing new. What it has asked for is still done.
    virtual void stop() = 0;
    /// All that was asked for is done: there is nothing more to wait for.
    [[nodiscard]] virtual bool is_done() const = 0;
    /// All that was asked for should be done.
    virtual void check_end() = 0;
};

}  // namespace fulmar::sim
