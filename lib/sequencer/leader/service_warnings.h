/// Warns on the leader's output when inputs stop, and when an application may be unable to start again.
/// threads: the member's.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cluster_member/options.h"
#include "sequencer/leader/application_health.h"

namespace fulmar::sequencer {

class ServiceWarnings {
  public:
    ServiceWarnings(const cluster::MemberOptions& options, const OrderState& applied, const Leader& desk)
        : options_(options), applied_(applied), desk_(desk) {}

    /// stopped: how long no input has been taken.
    void look_at_inputs(Instant now, InputState inputs, Duration stopped);
    void look_at_log(const SourceState& application, const LogExtent& log);

  private:
    enum class LogRisk : std::uint8_t { kNone, kWholeLog, kNearLimit, kLost };

    [[nodiscard]] std::string why_stopped() const;
    void warn(std::string text) const;

    const cluster::MemberOptions& options_;
    const OrderState& applied_;
    const Leader& desk_;
    InputState told_inputs_ = InputState::kTaken;
    Instant quiet_until_;
    std::map<SourceId, LogRisk> told_risks_;
};

}  // namespace fulmar::sequencer
