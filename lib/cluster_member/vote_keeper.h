/// Stores the consensus's term and vote, and holds back each message until the state that it depends on is
/// durable.
/// threads: the member's thread.
/// errors: error() is permanent.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/vote_file.h"
#include "cluster_member/consensus_links.h"
#include "raft/node.h"

namespace fulmar::cluster {

class VoteKeeper {
  public:
    VoteKeeper(std::unique_ptr<VoteFile> file, raft::Node& node, ConsensusLinks& links)
        : file_(std::move(file)), node_(node), links_(links) {}

    /// Starts to store the term and vote in `ready`. Sends each of its messages, or holds it until the state
    /// that it depends on is durable.
    void take(const raft::Ready& ready) {
        if (ready.state) {
            file_->keep(ready.state->number, ready.state->state);
        }
        for (const raft::Message& message : ready.messages) {
            if (message.after.state <= durable_) {
                links_.send(message);
            } else {
                waiting_.push_back(message);
            }
        }
    }

    int poll() {
        const int work = file_->poll();
        if (file_->durable() > durable_) {
            durable_ = file_->durable();
            node_.on_state_durable(durable_);
            send_waiting();
        }
        return work;
    }

    [[nodiscard]] const std::optional<Error>& error() const { return file_->error(); }

  private:
    void send_waiting() {
        std::erase_if(waiting_, [this](const raft::Message& message) {
            const bool may_go = message.after.state <= durable_;
            if (may_go) {
                links_.send(message);
            }
            return may_go;
        });
    }

    std::unique_ptr<VoteFile> file_;
    raft::Node& node_;
    ConsensusLinks& links_;
    std::uint64_t durable_ = 0;  // the number of the newest state on the disk
    std::vector<raft::Message> waiting_;
};

}  // namespace fulmar::cluster
