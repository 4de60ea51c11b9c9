/// Is told of every input of every raft::Node in a RaftWorld, right after the node has taken it. The lockstep
/// in tests/proof is such a watcher. This one does nothing.
/// threads: one.
#pragma once

#include "tests/sim/raft_host.h"

namespace fulmar::sim {

class RaftWatcher {
  public:
    virtual ~RaftWatcher() = default;

    /// Before any member starts. `first` is the membership that every log begins with.
    virtual void on_cluster(const raft::Membership& /*first*/, raft::Durability, bool /*followers_commit*/) {}
    virtual void on_start(const RaftHost&) {}
    virtual void on_tick(const RaftHost&) {}
    virtual void on_step(const RaftHost&, const raft::Message&) {}
    virtual void on_state_durable(const RaftHost&) {}
    virtual void on_log(const RaftHost&) {}
    virtual void on_stopped(const RaftHost&) {}
    virtual void on_truncated(const RaftHost&) {}
    virtual void on_leader_unreachable(const RaftHost&) {}
    virtual void on_read(const RaftHost&) {}
    virtual void on_transfer(const RaftHost&, raft::MemberId /*to*/) {}
    /// An empty Ready stands for a call that found nothing to do.
    virtual void on_ready(const RaftHost&, const raft::Ready&) {}
};

}  // namespace fulmar::sim
