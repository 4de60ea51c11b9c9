/// What a leader says of an application whose replicas differ from the order: one line when another one does.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_member/options.h"
#include "sequencer/leader/input_guard.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// Who differs, who agrees, and what becomes of the application. In one line.
[[nodiscard]] std::string describe_dispute(const SourceState& application, bool is_held);

class DisputeWarnings {
  public:
    explicit DisputeWarnings(const cluster::MemberOptions& options) : options_(options) {}

    /// This member leads from now on, and says all that is not settled.
    void begin() { told_.clear(); }
    void look(const OrderState& applied, const InputGuard& guard);

  private:
    const cluster::MemberOptions& options_;
    std::vector<cluster::SessionId> told_;  // by source: whose difference was told last
};

}  // namespace fulmar::sequencer
