/// Prints a one-line warning on the leader for each replica that diverges.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster_member/options.h"
#include "sequencer/leader/admission_control.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

/// One line that names the replicas that differ and those that agree, and says what happens to the
/// application.
[[nodiscard]] std::string describe_dispute(const SourceState& application, bool is_held);

class DisputeWarnings {
  public:
    explicit DisputeWarnings(const cluster::MemberOptions& options) : options_(options) {}

    /// A new leader reports every unsettled dispute again.
    void on_elected() { reported_.clear(); }
    void check(const OrderState& applied, const AdmissionControl& admission);

  private:
    const cluster::MemberOptions& options_;
    std::vector<cluster::SessionId> reported_;  // by source: the last replica that was reported
};

}  // namespace fulmar::sequencer
