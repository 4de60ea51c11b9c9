#include "sequencer/leader/status/monitor.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>
#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/printable.h"
#include "cluster_member/member_counters.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"

namespace fulmar::sequencer {
namespace {

constexpr std::int64_t kNotKnownHere = -1;
/// A source without counters takes an effort of 1. An application has a step of its own.
constexpr int kEffortOfStep = 96;
constexpr int kEffortOfGateway = 5;

template <class T>
std::int64_t counter_value(const std::optional<T>& value) {
    return value ? static_cast<std::int64_t>(*value) : kNotKnownHere;
}

std::int64_t in_milliseconds(Duration duration) {
    return duration.ns / milliseconds(1).ns;
}

}  // namespace

std::string name_in_counter(std::string_view name) {
    std::string shown = base::printable(name);
    if (shown.size() > kNameInKeyMax) {
        // Two names that begin alike must not share their counters.
        const std::string mark = "~" + std::to_string(std::hash<std::string_view>()(name) % 1'000'000);
        shown = shown.substr(0, kNameInKeyMax - mark.size()) + mark;
    }
    return shown;
}

void Monitor::set(Subject& subject, std::int32_t type_id, std::string_view label, std::int64_t value) {
    client::PendingCounter& counter = subject.counters[type_id];
    if (!counter.is_asked()) {
        FULMAR_ASSERT(subject.name.size() <= kNameInKeyMax, "the name was cut to fit into a key");
        std::array<std::byte, kNameInKey + kNameInKeyMax> key{};
        base::store_le<std::int32_t>(key.data(), 0, options_.cluster_id);
        base::store_le<std::int32_t>(key.data(), cluster::kMemberIdInKey, options_.id);
        base::store_le(key.data(), kNameLengthInKey, static_cast<std::int32_t>(subject.name.size()));
        std::memcpy(key.data() + kNameInKey, subject.name.data(), subject.name.size());
        const std::string text = "Sequencer " + std::string(label) + (subject.name.empty() ? "" : ": ") +
                                 subject.name + " - memberId=" + std::to_string(options_.id) +
                                 " clusterId=" + std::to_string(options_.cluster_id);
        counter = {client_, {.type_id = type_id, .key = key, .label = text}};
    }
    if (counter.poll()) {
        counter.set(value);
    }
}

void Monitor::update(Instant now, const Facts& facts) {
    do {
        take_step(now, facts);
    } while (pass_.step != Step::kTotals);
}

void Monitor::take_step(Instant now, const Facts& facts) {
    if (std::exchange(leads_, facts.leads) != facts.leads) {
        pass_ = {};
    }
    claims_ = facts.claims;
    switches_ = facts.switches;
    if (pass_.step == Step::kTotals) {
        update_due_ = now + kUpdateInterval;
        update_totals(now, facts);
        pass_.step = begin_latencies(now) ? Step::kLatencies : Step::kSources;
        return;
    }
    if (pass_.step == Step::kLatencies) {
        pass_.step = update_next_latency(now) ? Step::kLatencies : Step::kSources;
        return;
    }
    if (!leads_) {
        update_as_follower();
    } else if (!update_sources(now, facts.log)) {
        return;
    }
    troubles_ = std::exchange(pass_, {}).troubles;
}

void Monitor::update_totals(Instant now, const Facts& facts) {
    std::int64_t from = facts.log.end;
    for (const SourceState& source : applied_.applications()) {
        from = std::min(from, needed_from(source, facts.log).value_or(from));
    }
    set(totals_, counter_type::kSequencerIndex, "index", static_cast<std::int64_t>(applied_.index()));
    set(totals_, counter_type::kMessagesRefused, "messages refused",
        static_cast<std::int64_t>(leader_.counts().refused_in_log));
    set(totals_, counter_type::kLogNeeded, "log needed", facts.log.end - from);
    set(totals_, counter_type::kLogAllowed, "log allowed", facts.log.allowed);
    if (const auto old =
            old_snapshot(facts.log.end - from, facts.log.retention == nullptr ? facts.log.allowed : -1)) {
        pass_.troubles.push_back(*old);
    }
    update_inputs(now, facts);
    update_inboxes(facts);
    if (facts.log.retention != nullptr) {
        update_retention(*facts.log.retention);
    }
    update_canaries(facts.canaries.first(leads_ ? facts.canaries.size() : 0));
}

void Monitor::update_inputs(Instant now, const Facts& facts) {
    const InputState inputs = leads_ ? input_state(leader_, facts.is_suspended) : InputState::kTaken;
    // The admission control runs more often than the monitor, so it also sees the pause between two short
    // holds.
    running_at_ = facts.is_suspended && leads_ ? running_at_ : now;
    const Duration stopped = inputs == InputState::kTaken
                                 ? Duration{}
                                 : now - std::min(running_at_, leader_.admission().taken_at());
    set(totals_, counter_type::kInputs, "inputs", leads_ ? static_cast<std::int64_t>(inputs) : kNotKnownHere);
    set(totals_, counter_type::kInputsStoppedMs, "inputs stopped ms",
        leads_ ? in_milliseconds(stopped) : kNotKnownHere);
    ApplicationFacts awaited{.name = leader_.admission().awaited(), .is_awaited = true};
    if (const ClaimedApplication* claimed = switches_ == nullptr ? nullptr : claims_->find(awaited.name)) {
        awaited.faults = switches_->faults_of(*claimed).summary;
        awaited.is_handing_over = claimed->rules.hand_over() != nullptr;
    }
    warnings_.check_inputs(now, inputs, stopped, awaited);
}

void Monitor::update_inboxes(const Facts& facts) {
    const auto show = [this](std::int32_t type_id, std::string_view label, std::uint64_t value) {
        set(totals_, type_id, label, static_cast<std::int64_t>(value));
    };
    set(totals_, counter_type::kInboxGateways, "inbox gateways",
        leads_ ? static_cast<std::int64_t>(facts.inbox_gateways) : kNotKnownHere);
    set(totals_, counter_type::kLimits, "limits",
        leads_ && claims_ != nullptr ? std::ssize(claims_->limits()) : kNotKnownHere);
    set(totals_, counter_type::kTenantsNamesHeld, "tenants' names held",
        leads_ ? std::ssize(leader_.tenants_troubles()) : kNotKnownHere);
    show(counter_type::kInboxBacklogsDropped, "inbox backlogs dropped", facts.backlogs_dropped);
    show(counter_type::kInboxGapsFilled, "inbox gaps filled", facts.gaps.filled);
    show(counter_type::kInboxBytesScanned, "inbox bytes scanned", facts.gaps.bytes_scanned);
}

void Monitor::update_canaries(std::span<const CanaryRoster::Entry> canaries) {
    struct Sum {
        std::int64_t count = 0;
        std::pair<std::uint64_t, std::uint64_t> most;  // differences, outputs
    };
    std::map<std::string, Sum> sums;
    for (const CanaryRoster::Entry& each : canaries) {
        Sum& sum = sums[name_in_counter(each.said.name)];
        const bool has_thrown = each.said.threw_at != 0;
        sum.count += has_thrown ? 0 : 1;
        sum.most = std::max(sum.most, {each.said.differences + (has_thrown ? 1 : 0), each.said.outputs});
    }
    std::erase_if(rehearsed_, [&sums](const auto& each) { return !sums.contains(each.first); });
    for (const auto& [name, sum] : sums) {
        Subject& subject = rehearsed_[name];
        subject.name = name;
        set(subject, counter_type::kCanaries, "canaries", sum.count);
        set(subject, counter_type::kCanaryOutputs, "canary outputs",
            static_cast<std::int64_t>(sum.most.second));
        set(subject, counter_type::kCanaryDifferences, "canary differences",
            static_cast<std::int64_t>(sum.most.first));
    }
}

bool Monitor::update_sources(Instant now, const LogExtent& log) {
    const std::span<const SourceState> sources = applied_.sources();
    for (int effort = 0; pass_.sources < sources.size(); ++effort) {
        const SourceState& source = sources[pass_.sources];
        if (effort >= kEffortOfStep || (effort > 0 && source.kind != SourceKind::kGateway)) {
            return false;
        }
        ++pass_.sources;
        if (forget_if_retired(source)) {
            continue;
        }
        const bool is_gateway = source.kind == SourceKind::kGateway;
        if (is_gateway) {
            pass_.gone += source.is_gone ? 1 : 0;
        } else if (log.retention == nullptr) {
            warnings_.check_log(source, log);
        }
        if (is_gateway ? ++pass_.gateways > kGatewaysShownMax
                       : ++pass_.applications > kApplicationsShownMax) {
            ++pass_.not_shown;
            continue;
        }
        effort += is_gateway ? kEffortOfGateway : kEffortOfStep;
        Subject& subject = subject_of(source);
        if (is_gateway) {
            const GatewayState state = source.is_halted                     ? GatewayState::kHalted
                                       : leader_.feeds().lacks_feed(source) ? GatewayState::kNoFeed
                                       : source.is_gone                     ? GatewayState::kGone
                                                                            : GatewayState::kOpen;
            set(subject, counter_type::kGatewayState, "gateway state", static_cast<std::int64_t>(state));
        } else {
            update_application(now, subject, source, log);
        }
    }
    set_totals(static_cast<std::int64_t>(pass_.gateways) - pass_.gone, pass_.gone, pass_.not_shown);
    return true;
}

void Monitor::update_as_follower() {
    for (auto& [id, subject] : sources_) {
        subject.peak = {};
        for (auto& [type_id, counter] : subject.counters) {
            const bool is_set_below =
                type_id == counter_type::kApplicationState || type_id == counter_type::kApplicationAwaited;
            if (!is_set_below && counter.poll()) {
                counter.set(kNotKnownHere);
            }
        }
    }
    set_totals(kNotKnownHere, kNotKnownHere, kNotKnownHere);
    std::size_t applications = 0;
    for (const SourceState& source : applied_.sources()) {
        if (forget_if_retired(source) || source.kind != SourceKind::kGroup ||
            ++applications > kApplicationsShownMax) {
            continue;
        }
        // Without reports, an application that has a replica seems to be starting.
        const ApplicationState state = leader_.admission().state_of(source, {});
        if (state == ApplicationState::kStarting) {
            set_state(subject_of(source), kNotKnownHere, kNotKnownHere);
        } else {
            const ClaimedApplication* claimed = claims_ == nullptr ? nullptr : claims_->find(source.name);
            const bool is_optional = claimed != nullptr && claimed->rules.is_optional();
            set_state(subject_of(source), static_cast<std::int64_t>(state),
                source.answers() && !is_optional ? 1 : 0);
        }
    }
}

bool Monitor::forget_if_retired(const SourceState& source) {
    const bool is_retired = source.is_halted && claims_ != nullptr && claims_->is_retired(source.name);
    if (is_retired) {
        sources_.erase(source.id);
    }
    return is_retired;
}

Monitor::Subject& Monitor::subject_of(const SourceState& source) {
    Subject& subject = sources_[source.id];
    if (subject.name.empty()) {
        subject.name = name_in_counter(source.name);
    }
    return subject;
}

void Monitor::set_state(Subject& subject, std::int64_t state, std::int64_t is_awaited) {
    set(subject, counter_type::kApplicationState, "application state", state);
    set(subject, counter_type::kApplicationAwaited, "application awaited", is_awaited);
}

void Monitor::set_totals(std::int64_t gateways_open, std::int64_t gateways_gone, std::int64_t not_shown) {
    set(totals_, counter_type::kGatewaysOpen, "gateways open", gateways_open);
    set(totals_, counter_type::kGatewaysGone, "gateways gone", gateways_gone);
    set(totals_, counter_type::kSourcesNotShown, "sources not shown", not_shown);
}

void Monitor::update_faults(Subject& subject, const FaultSummary& summary) {
    constexpr std::size_t kFaultInLabelMax = 200;
    set(subject, counter_type::kStoppedAt, "stopped at", static_cast<std::int64_t>(summary.stopped_at));
    if (std::exchange(subject.fault, summary.sentence) != summary.sentence) {
        subject.counters.erase(counter_type::kFault);
    }
    if (!summary.sentence.empty()) {
        set(subject, counter_type::kFault, "fault `" + summary.sentence.substr(0, kFaultInLabelMax) + "`", 1);
    }
    if (!summary.sentence.empty() || summary.parked > 0 ||
        subject.counters.contains(counter_type::kReplicasParked)) {
        set(subject, counter_type::kReplicasParked, "replicas parked",
            static_cast<std::int64_t>(summary.parked));
        set(subject, counter_type::kHungProcess, "hung process",
            static_cast<std::int64_t>(summary.hung_process));
        set(subject, counter_type::kUnloadableSnapshot, "unloadable snapshot",
            static_cast<std::int64_t>(summary.unloadable));
    }
}

void Monitor::update_application(
    Instant now, Subject& subject, const SourceState& application, const LogExtent& log) {
    const ApplicationHealth health = health_of(application, applied_, leader_, log);
    const auto show = [&](std::int32_t type_id, std::string_view label, auto value) {
        set(subject, type_id, label, static_cast<std::int64_t>(value));
    };
    set_state(subject, static_cast<std::int64_t>(health.state), health.is_awaited ? 1 : 0);
    const auto show_if_ever_set = [&](std::int32_t type_id, std::string_view label, std::int64_t value) {
        if (value != 0 || subject.counters.contains(type_id)) {
            show(type_id, label, value);
        }
    };
    show_if_ever_set(counter_type::kAnswerLoop, "answer loop", leader_.loops().loop_of(application.id).id);
    show_if_ever_set(counter_type::kIsOverloaded, "overloaded",
        leader_.admission().queues().is_overloaded(application.id, now) ? 1 : 0);
    show_if_ever_set(counter_type::kIsUnlisted, "unlisted", leader_.is_unlisted(application) ? 1 : 0);
    show_if_ever_set(counter_type::kIsOnlyEager, "only eager", leader_.is_only_eager(application) ? 1 : 0);
    show_if_ever_set(counter_type::kReplicasEager, "replicas eager", leader_.eager_replicas(application));
    const std::size_t last_of = subject.peak.look(health.live, health.standbys, now);
    show_if_ever_set(counter_type::kLastOfReplicas, "last of replicas", static_cast<std::int64_t>(last_of));
    if (last_of > 0) {
        pass_.troubles.push_back(
            health::Trouble{health::Kind::kLastReplica, application.name}.with("replicas", last_of));
    }
    if (log.replicas != nullptr) {
        const ApplicationPace pace = log.replicas->pace_of(application.name);
        show_if_ever_set(
            counter_type::kRecoveryMs, "recovery ms", in_milliseconds(pace.recovery.value_or(Duration{})));
        show_if_ever_set(
            counter_type::kRecoversSlowly, "recovers slowly", pace.recovers_slowly != nullptr ? 1 : 0);
        show_if_ever_set(counter_type::kReplicaBehindMs, "replica behind ms",
            pace.behind != nullptr ? in_milliseconds(pace.behind->lag.time) : 0);
        std::ranges::move(pace.troubles(application.name), std::back_inserter(pass_.troubles));
    }
    show(counter_type::kReplicasLive, "replicas live", health.live);
    show(counter_type::kReplicasDiverged, "replicas diverged", health.diverged);
    show(counter_type::kStandbys, "standbys", health.standbys);
    show(counter_type::kVersionLowest, "lowest version", counter_value(health.version_lowest));
    show(counter_type::kVersionHighest, "highest version", counter_value(health.version_highest));
    show(counter_type::kApplicationSnapshotAgeMs, "snapshot age ms",
        health.snapshot_age ? in_milliseconds(*health.snapshot_age) : kNotKnownHere);
    show(counter_type::kApplicationLog, "log claim", log_claim(application, log));
    show(counter_type::kApplicationLag, "application lag", counter_value(health.lag));
    if (const ClaimedApplication* claimed =
            switches_ == nullptr ? nullptr : claims_->find(application.name)) {
        const Rules& rules = claimed->rules;
        show(counter_type::kActiveVersion, "active version", claimed->active_version());
        show(counter_type::kHandingOver, "handing over", rules.hand_over() != nullptr);
        update_faults(subject, switches_->faults_of(*claimed).summary);
        const std::optional<health::Trouble> dissent = switches_->dissent_in(*claimed);
        show_if_ever_set(counter_type::kHandOverDoubted, "hand-over doubted", dissent ? 1 : 0);
        if (dissent) {
            pass_.troubles.push_back(*dissent);
        }
        show(counter_type::kMessagesSkipped, "messages skipped",
            std::ranges::count_if(rules.changes(), &RuleChange::is_skip));
        show(counter_type::kIsOptional, "optional", rules.is_optional());
    }
}

}  // namespace fulmar::sequencer
