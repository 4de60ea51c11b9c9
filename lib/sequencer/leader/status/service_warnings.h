/// Prints a warning on the leader when it stops taking gateways' messages, and when an application is in
/// danger of losing the log that it needs to restart.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cluster_member/options.h"
#include "sequencer/leader/status/application_health.h"

namespace fulmar::sequencer {

class ServiceWarnings {
  public:
    ServiceWarnings(const cluster::MemberOptions& options, const OrderState& applied, const Leader& leader)
        : options_(options), applied_(applied), leader_(leader) {}

    /// stopped: the time since an input was last taken.  awaited: all but its replicas' state.
    void check_inputs(Instant now, InputState inputs, Duration stopped, const ApplicationFacts& awaited);
    void check_log(const SourceState& application, const LogExtent& log);

  private:
    enum class LogRisk : std::uint8_t { kNone, kWholeLog, kNearLimit, kLost };

    [[nodiscard]] health::Trouble why_stopped(ApplicationFacts awaited) const;
    void warn(std::string text) const;

    const cluster::MemberOptions& options_;
    const OrderState& applied_;
    const Leader& leader_;
    InputState reported_inputs_ = InputState::kTaken;
    Instant quiet_until_;
    std::map<SourceId, LogRisk> reported_risks_;
};

}  // namespace fulmar::sequencer
