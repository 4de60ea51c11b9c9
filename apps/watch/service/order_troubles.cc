#include "apps/watch/service/order_troubles.h"

#include <algorithm>
#include <iterator>

namespace fulmar::watch {

using sequencer::ApplicationState;
using sequencer::InputVerdict;
using sequencer::LogClaim;

namespace {

sequencer::ApplicationFacts application_facts(const SourceStatus& source, const OrderStatus& status) {
    const VersionStatus versions = source.versions.value_or(VersionStatus{});
    const sequencer::RuleChange* hand_over = open_hand_over(versions);
    // A follower tells no counts.
    const bool is_missed =
        source.is_gone || (status.inputs == InputVerdict::kRefused && source.name == status.awaited);
    const ReplicaCounts counts = source.counts.value_or(
        ReplicaCounts{is_missed ? ApplicationState::kAway : ApplicationState::kRunning});
    return {.name = source.name,
        .state = source.is_halted ? ApplicationState::kHalted
                 : source.is_held ? ApplicationState::kHeld
                                  : counts.state,
        // Gateways wait only for an application that has written, or that is their own.
        .is_awaited = (source.sequence > 0 && !versions.is_optional && !source.is_halted) ||
                      std::ranges::count(status.sources, source.id, &SourceStatus::recipient) > 0,
        .has_standby = counts.standbys > 0,
        .has_diverged = counts.diverged > 0,
        // At level 2 the retention has troubles of its own.
        .log = status.retention.is_active ? LogClaim::kNone : source.log_claim,
        .does_canary_differ =
            std::ranges::any_of(source.canaries, [](const auto& each) { return each.differences > 0; }),
        .can_be_retired = status.retention.is_active,
        .is_optional = versions.is_optional,
        .stopped_at = versions.stopped_at,
        .is_skippable = versions.is_skippable,
        .active_version = versions.active,
        .is_handing_over = hand_over != nullptr,
        .next_version = hand_over != nullptr ? std::optional(hand_over->to) : std::nullopt};
}

/// The member's list lacks the retention's alarms if it is full, or if the member is older.
void add_unlisted_alarms(const sequencer::RetentionView& retention, health::Troubles& found) {
    const health::Troubles listed = found;
    for (const sequencer::RetentionAlarm& alarm : retention.alarms) {
        const auto number = static_cast<std::size_t>(alarm.kind);
        const health::Kind kind = number < sequencer::kRetentionAlarmKinds
                                      ? sequencer::kTroubleOfAlarm.at(number)
                                      : health::Kind::kOther;
        if (std::ranges::none_of(
                listed, [&](const auto& each) { return each.kind == kind && each.subject == alarm.name; })) {
            found.push_back(health::Trouble{kind, alarm.name}.with("text", alarm.text));
        }
    }
    // The list may have said that it leaves out exactly these.
    const health::Trouble overflow = health::Trouble{}.with("count", found.size() - listed.size());
    std::erase(found, overflow);
}

}  // namespace

void mark_parked(OrderStatus& status, const health::Troubles& listed) {
    for (const health::Trouble& trouble : listed) {
        const auto source = std::ranges::find(status.sources, trouble.subject, &SourceStatus::name);
        for (const auto& [figure, value] : trouble.figures) {
            if (source == status.sources.end() || !source->counts ||
                !figure.starts_with(sequencer::kParkedFigure)) {
                continue;
            }
            ++source->counts->parked;
            for (auto* replicas : {&source->replicas, &source->standbys}) {
                for (ReplicaStatus& each : *replicas) {
                    each.is_parked =
                        each.is_parked || each.name == figure.substr(sequencer::kParkedFigure.size());
                }
            }
        }
    }
}

health::Troubles order_troubles(const OrderStatus& status, health::Troubles found) {
    using health::Kind;
    std::erase_if(found, [](const auto& each) { return each.severity() == health::Severity::kNotice; });
    if (std::ranges::count(found, Kind::kSuperseded, &health::Trouble::kind) > 0) {
        return {{Kind::kSuperseded}};  // Its applications have left, and the member's status has the advice.
    }
    if (status.inputs != InputVerdict::kTaken) {
        const bool stops_all = std::ranges::count(found, Kind::kLogFull, &health::Trouble::kind) > 0;
        found.push_back(
            health::Trouble{status.inputs == InputVerdict::kHeld ? Kind::kInputsHeld : Kind::kInputsRefused}
                .with("application", stops_all ? "" : status.awaited));
    }
    for (const SourceStatus& source : status.sources) {
        if (!source.is_group) {
            continue;
        }
        sequencer::ApplicationFacts facts = application_facts(source, status);
        if (std::ranges::any_of(found, [&](const auto& each) {
                return each.kind == Kind::kThrows && each.subject == source.name;
            })) {
            facts.stopped_at = 0;  // Only an older member does not list it.
        }
        if (std::ranges::any_of(found,
                [&](const auto& each) { return each.kind == Kind::kAway && each.subject == source.name; })) {
            facts.state =
                ApplicationState::kRunning;  // The leader has listed it, because it knows a way back.
        }
        // The leader lists a hold itself if it knows a better remedy.
        const bool is_hold_listed = std::ranges::any_of(
            found, [&](const auto& each) { return each.kind == Kind::kHeld && each.subject == source.name; });
        std::ranges::copy_if(troubles_of(facts), std::back_inserter(found),
            [&](const auto& each) { return each.kind != Kind::kHeld || !is_hold_listed; });
        for (const ReplicaStatus& replica : source.versions.value_or(VersionStatus{}).inactive) {
            if (replica.differs_at != 0) {
                found.push_back(health::Trouble{Kind::kDiverged, source.name}
                                    .with("replica", replica.name)
                                    .with("index", replica.differs_at)
                                    .with("version", replica.version.value_or(0)));
            }
        }
    }
    sequencer::drop_explained(found);
    add_unlisted_alarms(status.retention, found);
    for (const health::Trouble& each : health::Troubles(found)) {
        if (each.kind == Kind::kAway && each.figures.contains("snapshot")) {
            // That advice to continue would accept the damaged state.
            std::erase_if(found, [&](const auto& other) {
                return other.kind == Kind::kSnapshotsDisputed && other.subject == each.subject;
            });
        }
    }
    return found;
}

}  // namespace fulmar::watch
