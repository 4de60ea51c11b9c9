/// Who uses a simulated cluster besides the clients of its key-value service, in the same world.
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

/// What they see of the world. It outlives them.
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

class ClusterGuests {
  public:
    virtual ~ClusterGuests() = default;
    /// Sets what they need of members, before these are made.
    virtual void configure(cluster::MemberOptions& member) = 0;
    virtual void enter(const ClusterStage& stage) = 0;
    /// After each short step of the world, while things go wrong and when they do not any more.
    virtual void look(bool is_quiet) = 0;
    /// They bring trouble of their own, which needs a leader that has served for a while.
    [[nodiscard]] virtual bool need_less_trouble() const = 0;
    /// They ask for nothing new. What they asked for is still done.
    virtual void stop() = 0;
    /// All that was asked for is done: there is nothing more to wait for.
    [[nodiscard]] virtual bool is_done() const = 0;
    /// All that was asked for should be done.
    virtual void check_end() = 0;
};

}  // namespace fulmar::sim
