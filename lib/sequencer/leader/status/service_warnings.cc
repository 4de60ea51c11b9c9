#include "sequencer/leader/status/service_warnings.h"

#include <utility>

#include "base/units.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {
namespace {

/// Shorter holds are normal under load, and after a change of leader.
constexpr Duration kHoldWarningAfter = seconds(2);
/// An application that keeps failing must not flood the output.
constexpr Duration kInputWarningInterval = seconds(5);
constexpr std::int64_t kNearLimitPercent = 80;

}  // namespace

void ServiceWarnings::check_inputs(
    Instant now, InputState inputs, Duration stopped, const ApplicationFacts& awaited) {
    if (inputs == InputState::kTaken || inputs == InputState::kSuspended) {
        reported_inputs_ = inputs;
        return;
    }
    const bool is_brief = inputs == InputState::kHeld && stopped < kHoldWarningAfter;
    if (inputs == reported_inputs_ || is_brief || now < quiet_until_) {
        return;
    }
    reported_inputs_ = inputs;
    quiet_until_ = now + kInputWarningInterval;
    health::Trouble stop{
        inputs == InputState::kHeld ? health::Kind::kInputsHeld : health::Kind::kInputsRefused};
    warn(words_for(stop.with("index", applied_.index())).text + ", since " +
         words_for(why_stopped(awaited)).text);
}

health::Trouble ServiceWarnings::why_stopped(ApplicationFacts awaited) const {
    const std::string& name = awaited.name;
    if (const LogPressure cause = leader_.admission().cause(); cause != LogPressure::kNone) {
        return {cause == LogPressure::kReserve ? health::Kind::kDiskAtReserve : health::Kind::kLogFull, name};
    }
    const SourceState* application = applied_.find(name);
    const ApplicationHealth its =
        application == nullptr ? ApplicationHealth{} : health_of(*application, applied_, leader_);
    awaited.state = its.state;
    awaited.has_standby = its.standbys > 0;
    const health::Troubles found = troubles_of(awaited);
    return found.empty() ? health::Trouble{health::Kind::kAway, name} : found.front();
}

void ServiceWarnings::check_log(const SourceState& application, const LogExtent& log) {
    const LogClaim claim = log_claim(application, log);
    const std::int64_t needed = log.end - needed_from(application, log).value_or(log.end);
    const bool is_near_limit = log.has_snapshot && needed > log.allowed / 100 * kNearLimitPercent;
    const LogRisk risk = claim == LogClaim::kLost       ? LogRisk::kLost
                         : is_near_limit                ? LogRisk::kNearLimit
                         : claim == LogClaim::kWholeLog ? LogRisk::kWholeLog
                                                        : LogRisk::kNone;
    // The free space on the disk varies, so a risk is reported again only after it has ended.
    LogRisk& reported = reported_risks_[application.id];
    if (risk != LogRisk::kNone && risk <= reported) {
        return;
    }
    reported = risk;
    if (risk == LogRisk::kNone) {
        return;
    }
    health::Trouble trouble{
        risk == LogRisk::kLost ? health::Kind::kCannotRestart : health::Kind::kNeedsSnapshot,
        application.name};
    trouble.when("old", application.newest_snapshot() != nullptr)
        .with("limit", base::size_text(log.allowed))
        .with("size", risk == LogRisk::kNearLimit ? base::size_text(needed) : "");
    warn(words_for(trouble).text);
}

void ServiceWarnings::warn(std::string text) const {
    if (options_.on_error) {
        options_.on_error({ErrorCode::kGeneric, std::move(text)});
    }
}

}  // namespace fulmar::sequencer
