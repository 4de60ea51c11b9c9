/// What a leader says of an application whose replicas differ from the order: one line when another one does.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_member/options.h"
#include "sequencer/leader/input_guard.h"
#include "sequencer/order/order_state.h"

namespace fulmar::cluster {

/// Who differs, who agrees, and what becomes of the application. In one line.
[[nodiscard]] std::string describe_dispute(const sequencer::SourceState& application, bool is_held);

class DisputeNotices {
  public:
    explicit DisputeNotices(const MemberOptions& options) : options_(options) {}

    /// This member leads from now on, and says all that is not settled.
    void begin() { told_.clear(); }
    void look(const sequencer::Order& applied, const InputGuard& guard);

  private:
    const MemberOptions& options_;
    std::vector<SessionId> told_;  // by source: whose difference was told last
};

}  // namespace fulmar::cluster
