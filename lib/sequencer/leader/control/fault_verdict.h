/// Diagnoses an application whose code throws, crashes or hangs, from what its replicas report
/// (lib/decisions/0086). The result has the troubles and their remedies, and says whether any replica can
/// still answer the gateways.
/// threads: pure functions.
#pragma once

#include <functional>

#include "health/application_facts.h"
#include "sequencer/leader/control/switch_checks.h"

namespace fulmar::sequencer {

struct FaultFacts {
    const SwitchFacts& of;
    ThrowFacts thrown;          ///< Its index is 0 unless it stops the application.
    std::uint64_t outputs = 0;  ///< how many the log has
    /// The replicas that wait for an operator, and the last one that has ended outside an entry of the log.
    std::vector<const ReplicaHeartbeat*> faulty{};
    std::vector<const ReplicaHeartbeat*> hanging{};
    bool keeps_restarting = false;
    std::function<bool(std::uint64_t)> may_withdraw;  ///< It is given a snapshot's index.
};

struct FaultVerdict {
    health::Troubles troubles;
    /// Why no replica will answer, as a sentence without its subject. It is empty if one may.
    std::string stop;
    FaultSummary summary;
};

[[nodiscard]] FaultVerdict judge_faults(const FaultFacts& facts);

}  // namespace fulmar::sequencer
