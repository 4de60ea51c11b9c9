#include "sequencer/leader/status/service_troubles.h"

#include <algorithm>
#include <iterator>

#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {
namespace {

/// Shorter holds are normal under load.
constexpr Duration kHoldStopsAfter = seconds(1);

}  // namespace

health::Troubles service_troubles(const OrderState& applied, const Claims& claims, const Leader& leader,
    const LogExtent& log, Instant now) {
    const AdmissionControl& admission = leader.admission();
    bool are_all_halted = true;
    for (const SourceState& application : applied.applications()) {
        are_all_halted = are_all_halted && application.is_halted;
    }
    health::Troubles found;
    for (const SourceState& source : applied.applications()) {
        if (source.is_halted && claims.is_retired(source.name)) {
            continue;
        }
        const ClaimedApplication* claimed = claims.find(source.name);
        const bool is_optional = claimed != nullptr && claimed->rules.is_optional();
        ApplicationFacts facts{.name = source.name,
            .state = admission.state_of(source, {}),
            .is_awaited = (source.answers() || are_all_halted) && !is_optional,
            .can_be_retired = log.retention != nullptr,
            .is_optional = is_optional};
        if (leader.is_leading()) {
            const ApplicationHealth health = health_of(source, applied, leader, log);
            const RuleChange* hand_over = claimed == nullptr ? nullptr : claimed->rules.hand_over();
            facts.state = health.state;
            facts.is_awaited = facts.is_awaited || admission.is_addressed(source);
            facts.has_standby = health.standbys > 0;
            facts.has_diverged = health.diverged > 0;
            facts.log = log.retention == nullptr ? log_claim(source, log) : LogClaim::kNone;
            facts.is_handing_over = hand_over != nullptr;
            facts.next_version = hand_over != nullptr ? std::optional(hand_over->to) : std::nullopt;
        } else if (facts.state == ApplicationState::kStarting) {
            continue;  // Without reports, an application that has a replica seems to be starting.
        }
        std::ranges::move(troubles_of(facts), std::back_inserter(found));
    }
    const InputState inputs = leader.is_leading() ? input_state(leader, false) : InputState::kTaken;
    if (inputs == InputState::kRefused) {
        found.push_back({health::Kind::kInputsRefused});
    } else if (inputs == InputState::kHeld && now - admission.taken_at() > kHoldStopsAfter) {
        found.push_back({health::Kind::kInputsHeld});
    }
    return found;
}

}  // namespace fulmar::sequencer
