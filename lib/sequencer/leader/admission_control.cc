#include "sequencer/leader/admission_control.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/plant.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kAdmissionInterval = milliseconds(1);
/// A gateway counts as held between two of its turns, too.
constexpr Duration kHeldFor = milliseconds(100);
/// The status shows a refusal by a limit for so long.
constexpr Duration kShutOutFor = seconds(2);

bool limits_queues(const LeaderOptions& options) {
    return options.lead_max > 0 && options.queue_time > Duration{};
}

/// Returns the last index that any replica has reported, or 0.
std::uint64_t fastest_of(const SourceState& application, const ReplicaReports& reports) {
    std::uint64_t fastest = 0;
    for (const Writer& replica : application.writers) {
        const ReplicaReport* report = reports.find(replica.session);
        fastest = std::max(fastest, report == nullptr ? 0 : report->applied);
    }
    return fastest;
}

}  // namespace

// ---- applications that are behind, away or held

void AdmissionControl::on_elected(Instant now) {
    elected_at_ = taken_at_ = now;
    last_present_.clear();
    gates_.clear();
    queues_.clear();
    handled_ = {};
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
    const std::uint64_t fastest = fastest_of(application, reports);
    if (fastest == 0) {
        const bool is_any_starting = std::ranges::any_of(application.writers,
            [&reports](const Writer& replica) { return reports.find(replica.session) == nullptr; });
        return is_any_starting ? ApplicationState::kStarting : ApplicationState::kAway;
    }
    const bool is_far_behind =
        options_.lead_max > 0 && applied_.index() > fastest + static_cast<std::uint64_t>(options_.lead_max);
    return is_far_behind ? ApplicationState::kBehind : ApplicationState::kRunning;
}

AdmissionControl::Verdict AdmissionControl::evaluate(const SourceState& application, Instant now) {
    const ApplicationState state = state_of(application, reports_);
    Instant& present_at = last_present(application.id);
    Gate& gate = gates_[application.id];
    gate.is_behind = state == ApplicationState::kBehind;
    const std::uint64_t handled = gate.is_behind ? fastest_of(application, reports_) : 0;
    gate.handled_at = std::exchange(gate.handled, handled) != handled ? now : gate.handled_at;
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
        update_gate(source, verdict, now);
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

void AdmissionControl::update_gate(const SourceState& application, Verdict own, Instant now) {
    Gate& gate = gates_[application.id];
    gate.is_application = true;
    gate.verdict = pressure_ == LogPressure::kReserve ? Verdict::kHold : std::max(own, by_pressure_);
    if (limits_queues(options_)) {
        queues_.update(application.id, is_required(application), options_.queue_time, now);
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

// ---- full queues and limits

AdmissionControl::Allowance AdmissionControl::allowance(
    const SourceState& gateway, SourceId to, std::uint16_t count, Instant now) {
    const auto [by_limit, is_refusal] = claims_ == nullptr || claims_->limits().empty()
                                            ? GatewayLimits::Allowance{count}
                                            : limits_.allowance(*claims_, gateway, to, count, now);
    if (is_refusal) {
        limits_.on_taken(gateway.id, 1);
        held_.resize(applied_.sources().size() + 1);
        held_[gateway.id].shut_out_until = now + kShutOutFor;
        return {.is_shut_out = true};
    }
    if (const std::int64_t allowed = by_limit > 0 ? queues_.allowance(gateway, to, by_limit, now) : 0;
        allowed > 0) {
        return {.count = static_cast<std::uint16_t>(allowed)};
    }
    held_.resize(applied_.sources().size() + 1);
    Held& held = held_[gateway.id];
    held.cause = by_limit > 0 ? Hold::kOverloaded : Hold::kLimited;
    return {.is_newly_held = now >= std::exchange(held.until, now + kHeldFor)};
}

AdmissionControl::Verdict AdmissionControl::verdict_of(const SourceState& gateway) const {
    const Held held = gateway.id < held_.size() ? held_[gateway.id] : Held{};
    const bool is_limited = held.cause == Hold::kLimited && verdict_due_ < held.until;
    return std::max(verdict_for(recipient_of(gateway)), verdict_due_ < held.shut_out_until ? Verdict::kRefuse
                                                        : is_limited                       ? Verdict::kHold
                                                                                           : Verdict::kTake);
}

void AdmissionControl::on_taken(
    SourceId gateway, SourceId to, std::uint16_t count, std::uint64_t index, Instant now) {
    queues_.on_taken(gateway, to, count, index, now);
    limits_.on_taken(gateway, count);
}

void AdmissionControl::describe(
    sbe::Encoder<ProgressAndQueue>& progress, const SourceState& writer, bool is_left, Instant now) const {
    const SourceId to = recipient_of(writer);
    Hold hold = is_left ? Hold::kOther : Hold::kNone;
    progress.set<"share">(limits_queues(options_) ? 1 : 0);  // A new leader does not know the recipient yet.
    if (const WorkBudget* budget = queues_.budget_of(to)) {
        const auto gateways =
            std::max<std::int64_t>(1, static_cast<std::int64_t>(applied_.gateways_connected()));
        progress
            .set<"share">(static_cast<std::uint32_t>(std::max<std::int64_t>(1, budget->size() / gateways)))
            .set<"wait">(
                static_cast<std::uint32_t>(std::min(budget->wait(), seconds(3600)).ns / microseconds(1).ns));
        const Gate& gate = gates_[to];
        hold = gate.is_behind && now - gate.handled_at <= WorkBudget::kStuckAfter ? Hold::kOverloaded : hold;
    }
    hold = is_held(writer.id, now) ? held_[writer.id].cause : hold;
    hold = hold == Hold::kOverloaded && queues_.is_stuck(to, now) ? Hold::kOther : hold;
    const SourceState* overloaded = hold == Hold::kOverloaded && has_gate(to) ? applied_.find(to) : nullptr;
    progress.set<"hold">(hold).data<"application">(
        overloaded != nullptr ? overloaded->name : std::string_view());
}

void AdmissionControl::add_troubles(health::Troubles& troubles, Instant now) const {
    queues_.add_troubles(troubles, now);
    if (claims_ != nullptr) {
        for (const auto& [names, rate] : claims_->limits()) {
            troubles.push_back(health::Trouble{health::Kind::kLimited, names.first}
                                   .with("to", names.second)
                                   .with("rate", rate)
                                   .when("shut", rate == 0)
                                   .when("reached", limits_.is_reached(names, now)));
        }
    }
}

}  // namespace fulmar::sequencer
