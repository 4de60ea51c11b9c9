#include "sequencer/leader/input_guard.h"

#include <algorithm>

namespace fulmar::sequencer {

void InputGuard::begin(Instant now) {
    begin_ = taken_at_ = now;
    seen_.clear();
    verdict_ = Verdict::kTake;
    awaited_.clear();
}

ApplicationState InputGuard::state_of(
    const SourceState& application, std::uint64_t committed, const ReplicaReports& reports) const {
    if (application.is_halted) {
        return ApplicationState::kHalted;
    }
    if (holds(application)) {
        return ApplicationState::kHeld;
    }
    std::uint64_t fastest = 0;
    bool is_any_coming = false;
    for (const Writer& replica : application.writers) {
        const ReplicaReport* report = reports.find(replica.session);
        is_any_coming = is_any_coming || report == nullptr;
        fastest = std::max(fastest, report == nullptr ? 0 : report->applied);
    }
    if (fastest == 0) {
        return is_any_coming ? ApplicationState::kStarting : ApplicationState::kAway;
    }
    const bool is_far_behind = options_.sequencer_lead_max > 0 &&
                               committed > fastest + static_cast<std::uint64_t>(options_.sequencer_lead_max);
    return is_far_behind ? ApplicationState::kBehind : ApplicationState::kRunning;
}

InputGuard::Verdict InputGuard::judge(
    Instant now, const SourceState& application, std::uint64_t committed, const ReplicaReports& reports) {
    const ApplicationState state = state_of(application, committed, reports);
    Instant& seen_at = seen(application.id);
    if (state == ApplicationState::kHeld || state == ApplicationState::kAway) {
        return now - seen_at < options_.sequencer_away_max ? Verdict::kHold : Verdict::kRefuse;
    }
    // One that is connected and slow is no reason to refuse anything.
    seen_at = now;
    return state == ApplicationState::kRunning ? Verdict::kTake : Verdict::kHold;
}

void InputGuard::look(Instant now, const OrderState& applied, const ReplicaReports& reports) {
    verdict_ = Verdict::kTake;
    const SourceState* awaited = nullptr;
    for (const SourceState& source : applied.sources()) {
        if (!source.answers()) {
            continue;
        }
        if (const Verdict verdict = judge(now, source, applied.index(), reports); verdict > verdict_) {
            verdict_ = verdict;
            awaited = &source;
        }
    }
    if (awaited == nullptr) {
        taken_at_ = now;
        awaited_.clear();
    } else if (awaited_ != awaited->name) {
        awaited_ = awaited->name;
    }
}

}  // namespace fulmar::sequencer
