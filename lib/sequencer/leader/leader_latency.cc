// What a sequencer's leader tells its sampler of latency, apart from batches and reports.
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {

void Leader::observe_latency(Instant now) {
    const auto waits = [this](SourceId to) {
        return is_suspended_ || log_.holds_clients() ||
               admission_.verdict_for(to) == AdmissionControl::Verdict::kHold;
    };
    for (const SourceState& application : applied_.applications()) {
        const ApplicationState state = admission_.state_of(application, reports_);
        if (state == ApplicationState::kHalted) {
            latency_.forget(application.id);
        } else {
            latency_.observe(application.id,
                {.is_away = state == ApplicationState::kAway || state == ApplicationState::kHeld,
                    .holds_addressed = waits(application.id),
                    .holds_broadcast = waits(kEverybody),
                    .holds_answers = is_suspended_},
                now);
        }
    }
    latency_.advance(now);
}

std::optional<LatencySampler::Summary> Leader::latency_of(const SourceState& application, Instant now) const {
    return is_leading() && application.answers() ? latency_.summary_of(application.id, now) : std::nullopt;
}

}  // namespace fulmar::sequencer
