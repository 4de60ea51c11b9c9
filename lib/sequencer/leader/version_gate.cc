#include "sequencer/leader/version_gate.h"

#include <algorithm>

#include "base/plant.h"

namespace fulmar::sequencer {

void VersionGate::on_elected(const Claims& claims) {
    rules_.clear();
    sessions_.clear();
    branched_at_ = claims.branches().empty() ? INT64_MAX : claims.branches().front().place.position;
    for (const ClaimedApplication& application : claims.applications()) {
        if (!application.rules.changes().empty()) {
            rules_.emplace(application.name, application.rules);
        }
    }
}

void VersionGate::on_appended(const std::string& application, const RuleChange& change) {
    rules_[application].apply(change);
    forget_verdicts();
}

void VersionGate::on_retired(const std::string& application) {
    rules_.erase(application);
    forget_verdicts();
}

void VersionGate::forget_verdicts() {
    for (auto& each : sessions_) {
        each.second.judged_for = 0;
    }
}

void VersionGate::on_declared(std::int64_t session, std::uint32_t version, std::int64_t position) {
    Session& known = sessions_[session];
    known.version = version;
    known.position = position;
    known.judged_for = 0;
}

const Rules& VersionGate::rules_of(const SourceState& application) const {
    const auto found = rules_.find(application.name);
    return found == rules_.end() ? no_rules_ : found->second;
}

VersionGate::Verdict VersionGate::look_up(const SourceState& application, std::int64_t session) {
    Session& known = sessions_[session];
    if (std::exchange(known.judged_for, application.id) == application.id) {
        return known.verdict;
    }
    const Rules& rules = rules_of(application);
    if (const RuleChange* open = rules.hand_over()) {
        known.verdict =
            FULMAR_PLANTED(kWritesBeforeDone) && known.version == open->to ? Verdict::kTake : Verdict::kHold;
    } else if (rules.has_repairs() && !known.version) {
        known.verdict = Verdict::kDrop;
    } else {
        const bool may_write =
            known.version ? rules.lets_write(*known.version, known.position) || FULMAR_PLANTED(kSwitchedLate)
                          : !rules.binds();
        // Beyond a branch, a replica may have followed a switch that is lost.
        FULMAR_SIM_ASSERT(may_write || !known.version || known.position > branched_at_ ||
                              rules.has_repairs() ||
                              std::ranges::count(rules.changes(), ChangeKind::kInPlace, &RuleChange::kind) <
                                  std::ssize(rules.changes()),
            "switches in place stop no replica, so no gateway waits for one");
        known.verdict = may_write ? Verdict::kTake : Verdict::kDrop;
    }
    return known.verdict;
}

bool VersionGate::is_outdated(const SourceState& application, std::int64_t session, Instant now) {
    Session& known = sessions_[session];
    if (known.version || !rules_of(application).binds()) {
        return false;
    }
    known.undeclared_since = known.undeclared_reports == 0 ? now : known.undeclared_since;
    known.undeclared_reports = std::min(known.undeclared_reports + 1, kUndeclaredReportsMax);
    return known.undeclared_reports == kUndeclaredReportsMax &&
           now - known.undeclared_since >= kDeclarationTimeout;
}

}  // namespace fulmar::sequencer
