#include "sequencer/leader/service_warnings.h"

#include <utility>

#include "base/printable.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {
namespace {

/// Shorter holds are normal under load, and after a change of leader.
constexpr Duration kHoldWarningAfter = seconds(2);
/// An application that keeps failing must not flood the output.
constexpr Duration kInputWarningInterval = seconds(5);
constexpr std::int64_t kNearLimitPercent = 80;

std::string quoted_name(std::string_view name) {
    return "'" + base::printable(name) + "'";
}

std::string in_mebibytes(std::int64_t bytes) {
    return std::to_string(bytes >> 20) + " MiB";
}

}  // namespace

void ServiceWarnings::check_inputs(Instant now, InputState inputs, Duration stopped) {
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
    warn(std::string("gateways' messages are ") + (inputs == InputState::kHeld ? "held" : "refused") +
         " at index " + std::to_string(applied_.index()) + ": " + why_stopped());
}

std::string ServiceWarnings::why_stopped() const {
    const std::string& name = leader_.admission().awaited();
    const SourceState* application = applied_.find(name);
    const std::string subject = quoted_name(name);
    if (leader_.admission().cause() == LogPressure::kReserve) {
        return "the members' disks have only their reserve left; free space on them";
    }
    if (leader_.admission().cause() == LogPressure::kFull) {
        return "the log is full until " + subject +
               " has a new snapshot; see that a replica runs and can take one, or give up its state with `fulmar sequencer retire " +
               subject + "`";
    }
    switch (
        application == nullptr ? ApplicationState::kAway : health_of(*application, applied_, leader_).state) {
        case ApplicationState::kStarting: return subject + " has no replica that has caught up yet";
        case ApplicationState::kBehind:
        case ApplicationState::kStalled:
            return subject +
                   " is more than `sequencer.lead-max` messages behind; see whether its replicas hang";
        case ApplicationState::kHeld:
            return "the replicas of " + subject + " disagree; decide with `fulmar sequencer continue " +
                   subject + "` or `fulmar sequencer halt " + subject + "`";
        default: break;
    }
    return subject +
           " has no replica that answers; start one, promote a standby, or stop waiting for it with " +
           "`fulmar sequencer halt " + subject + "`";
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
    const std::string name = quoted_name(application.name);
    const bool has_snapshot = application.newest_snapshot() != nullptr;
    const std::string lack = name + (has_snapshot ? " has only an old snapshot" : " has no snapshot");
    const std::string limit = in_mebibytes(log.allowed) + " (`sequencer.log-max`, or the disk's room)";
    const std::string fix = has_snapshot ? "run `fulmar sequencer snapshot " + name + "`"
                                         : std::string("run a replica with --snapshots FOLDER");
    if (risk == LogRisk::kLost) {
        warn(lack + " and this member has removed log that it needs, so it cannot start again: keep its " +
             "replicas running, and if one has --snapshots, run `fulmar sequencer snapshot " + name + "`");
    } else if (risk == LogRisk::kNearLimit) {
        warn(lack + " and needs " + in_mebibytes(needed) + " of log; beyond " + limit +
             " it cannot start again: " + fix);
    } else {
        warn(lack + ", so the members keep the whole log for it; beyond " + limit +
             " it cannot start again: " + fix);
    }
}

void ServiceWarnings::warn(std::string text) const {
    if (options_.on_error) {
        options_.on_error({ErrorCode::kGeneric, std::move(text)});
    }
}

}  // namespace fulmar::sequencer
