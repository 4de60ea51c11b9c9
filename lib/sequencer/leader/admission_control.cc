#include "sequencer/leader/admission_control.h"

#include <algorithm>
#include <cstddef>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kAdmissionInterval = milliseconds(1);

}  // namespace

// ---- applications that are behind, away or held

void AdmissionControl::on_elected(Instant now) {
    elected_at_ = taken_at_ = now;
    last_present_.clear();
    gates_.clear();
    verdict_due_ = now;
    verdict_ = by_pressure_ = Verdict::kTake;
    pressure_ = cause_ = LogPressure::kNone;
    awaited_.clear();
}

Instant& AdmissionControl::last_present(SourceId application) {
    if (application >= last_present_.size()) {
        last_present_.resize(application + std::size_t{1}, elected_at_);
    }
    return last_present_[application];
}

ApplicationState AdmissionControl::state_of(
    const SourceState& application, const ReplicaReports& reports) const {
    if (application.is_halted) {
        return ApplicationState::kHalted;
    }
    if (holds(application)) {
        return ApplicationState::kHeld;
    }
    if (stops_.contains(application.name)) {
        return ApplicationState::kAway;
    }
    std::uint64_t fastest = 0;
    bool is_any_starting = false;
    for (const Writer& replica : application.writers) {
        const ReplicaReport* report = reports.find(replica.session);
        is_any_starting = is_any_starting || report == nullptr;
        fastest = std::max(fastest, report == nullptr ? 0 : report->applied);
    }
    if (fastest == 0) {
        return is_any_starting ? ApplicationState::kStarting : ApplicationState::kAway;
    }
    const bool is_far_behind =
        options_.lead_max > 0 && applied_.index() > fastest + static_cast<std::uint64_t>(options_.lead_max);
    return is_far_behind ? ApplicationState::kBehind : ApplicationState::kRunning;
}

AdmissionControl::Verdict AdmissionControl::evaluate(const SourceState& application, Instant now) {
    const ApplicationState state = state_of(application, reports_);
    Instant& present_at = last_present(application.id);
    FULMAR_SIM_ASSERT(present_at <= now, "the member's time does not go back");
    if (versions_.rules_of(application).hand_over() != nullptr) {
        present_at = now;
        return Verdict::kHold;
    }
    if (state == ApplicationState::kHeld || state == ApplicationState::kAway ||
        state == ApplicationState::kHalted) {
        return now - present_at < options_.away_max ? Verdict::kHold : Verdict::kRefuse;
    }
    // An application that is connected but slow never causes a refusal.
    present_at = now;
    return state == ApplicationState::kRunning ? Verdict::kTake : Verdict::kHold;
}

void AdmissionControl::change_pressure(LogPressure pressure, const std::string& filled_by, Instant now) {
    pressure_ = pressure;
    filled_by_ = filled_by;
    pressure_since_ = verdict_due_ = now;
}

void AdmissionControl::update_verdict(Instant now) {
    verdict_due_ = now + kAdmissionInterval;
    verdict_ = Verdict::kTake;
    const bool refuses = pressure_ == LogPressure::kFull && now - pressure_since_ >= options_.away_max;
    const Verdict before_refusal = pressure_ == LogPressure::kNone ? Verdict::kTake : Verdict::kHold;
    by_pressure_ = refuses ? Verdict::kRefuse : before_refusal;
    gates_.resize(applied_.sources().size() + 1);
    const SourceState* awaited = nullptr;
    for (const SourceState& source : applied_.applications()) {
        const Verdict verdict = evaluate(source, now);
        update_gate(source, verdict);
        if (verdict > verdict_ && is_required(source)) {
            verdict_ = verdict;
            awaited = &source;
        }
    }
    std::string_view name = awaited == nullptr ? std::string_view() : awaited->name;
    const bool is_decisive =
        pressure_ == LogPressure::kReserve || (pressure_ == LogPressure::kFull && by_pressure_ >= verdict_);
    cause_ = is_decisive ? pressure_ : LogPressure::kNone;
    if (is_decisive) {
        verdict_ = by_pressure_;
        name = pressure_ == LogPressure::kFull ? filled_by_ : std::string_view();
    }
    taken_at_ = verdict_ == Verdict::kTake ? now : taken_at_;
    if (awaited_ != name) {
        awaited_ = name;
    }
    FULMAR_SIM_ASSERT(awaited_.empty() == (verdict_ == Verdict::kTake || cause_ == LogPressure::kReserve),
        "a hold or a refusal names its cause");
}

// ---- gateways for one application

void AdmissionControl::update_gate(const SourceState& application, Verdict own) {
    Gate& gate = gates_[application.id];
    gate.is_application = true;
    gate.verdict = pressure_ == LogPressure::kReserve ? Verdict::kHold : std::max(own, by_pressure_);
    for (const Writer& replica : application.writers) {
        const ReplicaReport* report = reports_.find(replica.session);
        gate.handled = std::max(gate.handled, report != nullptr ? report->applied : 0);
    }
}

void AdmissionControl::set_recipient(const SourceState& gateway, SourceId to) {
    if (gateway.id >= addresses_.size()) [[unlikely]] {
        addresses_.resize(gateway.id + std::size_t{1});
    }
    addresses_[gateway.id] = {gateway.epoch, to};
    if (has_gate(to)) {
        gates_[to].was_addressed = true;
    }
}

SourceId AdmissionControl::recipient_of(const SourceState& gateway) const {
    const Address address = gateway.id < addresses_.size() ? addresses_[gateway.id] : Address{};
    return address.epoch == gateway.epoch && !gateway.is_gone ? address.to : kEverybody;
}

bool AdmissionControl::is_addressed(const SourceState& application) const {
    if (has_gate(application.id) && gates_[application.id].was_addressed && !application.is_halted &&
        !versions_.rules_of(application).is_optional()) {
        return true;
    }
    return !addresses_.empty() && std::ranges::any_of(applied_.sources(), [&](const SourceState& each) {
        return recipient_of(each) == application.id;
    });
}

// ---- the gateways' shares

void AdmissionControl::begin_term(raft::Term term) {
    term_ = term;
    progress_.clear();
    shares_.clear();
    has_shares_ = false;
    progress_due_ = {};
}

void AdmissionControl::update_progress(Instant now) {
    progress_due_ = now + kAdmissionInterval;
    std::size_t applications = 0;
    for (const SourceState& source : applied_.applications()) {
        if (!source.writers.empty() && is_required(source)) {
            if (applications == progress_.size() || progress_[applications].id != source.id) {
                progress_.insert(progress_.begin() + static_cast<std::ptrdiff_t>(applications), {source.id});
            }
            std::uint64_t& handled = progress_[applications].handled;
            for (const Writer& replica : source.writers) {
                const ReplicaReport* report = reports_.find(replica.session);
                handled = std::max(handled, report != nullptr ? report->applied : 0);
            }
            ++applications;
        }
    }
    progress_.resize(applications);
    FULMAR_SIM_ASSERT(std::ranges::is_sorted(progress_, {}, &ApplicationProgress::id),
        "the applications are in the order of the sources");
    has_shares_ = applications > 0 && applied_.gateways_connected() > 1;
    handled_by_all_ = slowest_progress();
}

void AdmissionControl::advance(SourceId application, std::uint64_t handled) {
    FULMAR_SIM_ASSERT(!progress_.empty(), "there are shares only while an application answers");
    if (has_gate(application)) {
        gates_[application].handled = std::max(gates_[application].handled, handled);
    }
    const auto found = std::ranges::find(progress_, application, &ApplicationProgress::id);
    if (found != progress_.end()) {
        found->handled = std::max(found->handled, handled);
        handled_by_all_ = slowest_progress();
    }
}

std::uint64_t AdmissionControl::slowest_progress() const {
    std::uint64_t slowest = UINT64_MAX;
    for (const ApplicationProgress& application : progress_) {
        slowest = std::min(slowest, application.handled);
    }
    return slowest;
}

}  // namespace fulmar::sequencer
