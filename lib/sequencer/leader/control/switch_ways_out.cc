// How a SwitchHandler leaves a version that does not serve (lib/decisions/0087).
#include <algorithm>

#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

/// If all replicas have diverged after loading the newest snapshot, that may lack a part of the state.
health::Troubles blame_snapshot(const SwitchFacts& facts, const Retention& retention) {
    const ClaimedApplication& application = facts.application;
    const KeptSnapshot& newest = application.snapshots.back();
    const std::uint64_t index = newest.place.index;
    const auto blames = [&](const ReplicaHeartbeat* replica) {
        const auto is_earlier = [&](const RebuildStart& each) {
            return each.place.index < index && each.suits(replica->version) &&
                   application.rules.can_replay(replica->build.versions, each.place.position);
        };
        return replica->diverged_at != 0 && replica->build.begun_at == index &&
               replica->version == application.active_version() &&
               std::ranges::any_of(find_starts(application, {.log_begin = facts.log_begin}), is_earlier);
    };
    if (facts.running.empty() || !facts.unheard.empty() || !std::ranges::all_of(facts.running, blames) ||
        !retention.may_withdraw(application.name, index)) {
        return {};
    }
    // A build that answers differently must not cost one sound snapshot after another. After `continue`, the
    // operator has decided already that the snapshot is not the cause.
    const RuleChange* accepted = application.rules.last(ChangeKind::kAccepted);
    const bool is_accepted = accepted != nullptr && facts.running.front()->diverged_at <= accepted->index;
    const bool is_first_try = application.withdrawn_at < index || retention.repeats_withdrawn(newest);
    return {health::Trouble{health::Kind::kAway, application.name}
                .with("snapshot", index)
                .when("spare", is_first_try && !is_accepted)
                .when("mild", application.rules.is_optional())};
}

}  // namespace

WayOutFacts SwitchHandler::way_out_facts(const SwitchFacts& usual) const {
    const ClaimedApplication& application = usual.application;
    WayOutFacts facts{.usual = usual,
        .outputs = usual.source == nullptr ? 0 : leader_.last_taken(*usual.source),
        .passed = thrown_by(application).passed,
        .stock = {.log_begin = usual.log_begin, .holds = [this](const KeptSnapshot& each) {
                      return !retention_.current_inputs().is_lost(each);
                  }}};
    for (const RegisteredReplica& replica : replicas_.of(application.id)) {
        facts.heard.push_back(&replica.said);
    }
    std::ranges::copy_if(usual.running, std::back_inserter(facts.parked), [&](const ReplicaHeartbeat* each) {
        const BuildReport& build = each->build;
        return build.parked && build.parked->index <= leader_.last_index() && build.fault.is_in_entry() &&
               each->version == application.active_version() && each->diverged_at == 0 &&
               !build.fault.is_skipped_by(application.rules) && !is_retrying(application.id, *each);
    });
    return facts;
}

std::optional<Result<RuleChange>> SwitchHandler::try_way_out(
    const SwitchFacts& usual, const Command& command) const {
    auto way = find_way_out(way_out_facts(usual), command.wanted.version);
    // Without a known fault, the active version may be about to become live.
    const bool is_early =
        now_ < earlier(command.given + kReplicasTimeout - kHeartbeatInterval, command.deadline) &&
        faults_of(usual.application).stop.empty() && !is_active_served(usual);
    // An entry that is not applied yet may release log, or keep or drop a snapshot.
    if (way && (is_early || !retention_.knows_replicas() || !retention_.is_settled())) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "the leader does not know the state of " + quote(usual.application.name) + " yet: try again");
    }
    if (way && *way) {
        (*way)->logged_at = member_.appender.position();
    }
    return way;
}

void SwitchHandler::drop_overtaken(const ClaimedApplication& application, ReplicaHeartbeat& heartbeat) {
    const SourceState* source = leader_.applied().find(application.name);
    const Rules& rules = source == nullptr ? application.rules : leader_.versions().rules_of(*source);
    const RuleChange* last = rules.last_switch();
    BuildReport& build = heartbeat.build;
    if (last == nullptr || !last->reaches_back() || rules.hand_over() != nullptr) {
        return;
    }
    const bool is_replaced =
        heartbeat.version == last->from &&
        (std::max(heartbeat.applied, build.threw_at) > last->index || !build.versions.has(last->to));
    // A replica that is parked before on_version still has the version from before that switch.
    if (build.fault.is_switch_after(last->index) ? last->kind == ChangeKind::kAbandoned : is_replaced) {
        heartbeat.applied = build.threw_at = 0;
        heartbeat.is_live = build.can_retry = false;
        build.fault = {};
        build.parked.reset();
    }
}

std::optional<health::Trouble> SwitchHandler::away_while_catching_up(
    const ClaimedApplication& application) const {
    const auto replicas = replicas_.of(application.id);
    const auto catching_up = std::ranges::find_if(replicas, [&](const RegisteredReplica& each) {
        const ReplicaHeartbeat& said = each.said;
        return !said.is_live && said.needs_from >= 0 && said.role != ReplicaRole::kObserver &&
               each.is_present(now_) && said.version == application.active_version() &&
               said.diverged_at == 0 && !said.build.fault;
    });
    const SourceState* source =
        catching_up == replicas.end() ? nullptr : leader_.applied().find(application.name);
    if (source == nullptr ||
        leader_.admission().state_of(*source, leader_.reports()) != ApplicationState::kAway) {
        return std::nullopt;
    }
    return health::Trouble{health::Kind::kAway, application.name}
        .with("recovering", base::printable(catching_up->said.replica))
        .when(
            "mild", !leader_.admission().is_required(*source) && !leader_.admission().is_addressed(*source));
}

health::Troubles SwitchHandler::troubles_of(const ClaimedApplication& application) const {
    health::Troubles troubles = faults_of(application).troubles;
    if (troubles.empty() && term_ && retention_.knows_replicas() && !application.snapshots.empty()) {
        troubles = blame_snapshot(facts_of(application), retention_);
    }
    // A new leader does not know yet whether there is a way back.
    if (!retention_.knows_replicas() && application.rules.last_switch() != nullptr) {
        for (health::Trouble& each : troubles) {
            each.figures.erase("skippable");
        }
    }
    // The order shows the halt itself.
    if (const ReplicaHeartbeat* halted = halted_writer(application)) {
        if (const SourceState* source = leader_.applied().find(application.name); !source->is_halted) {
            troubles.emplace_back(health::Trouble{health::Kind::kHalted, application.name})
                .with("replica", base::printable(halted->replica));
        }
    }
    if (auto away = troubles.empty() ? away_while_catching_up(application) : std::nullopt) {
        return {*std::move(away)};
    }
    if (!term_ || !retention_.knows_replicas() ||
        (troubles.empty() && application.rules.last_switch() == nullptr)) {
        return troubles;
    }
    const SwitchFacts facts = facts_of(application);
    const auto lacks_snapshot = [](const ReplicaHeartbeat* each) { return each->build.lacks_snapshot; };
    if (troubles.empty() && !facts.running.empty() && std::ranges::all_of(facts.running, lacks_snapshot)) {
        troubles.emplace_back(health::Trouble{health::Kind::kAway, application.name})
            .when("unswitched", true)
            .when("mild", application.rules.is_optional());
    }
    if (troubles.empty() && !application.is_untried) {
        return troubles;
    }
    const WayOutFacts ways = way_out_facts(facts);
    const std::optional<std::uint32_t> former = advised_version(ways);
    if (!former) {
        // The event may be sound, so the status advises no skip while a switch is about to become possible.
        const bool must_park = stopped_at(application) != 0 && thrown_by(application).is_skippable() &&
                               could_switch_if_parked(ways);
        const std::optional<std::uint32_t> next = untried_successor(ways);
        for (health::Trouble& each : troubles) {
            each.when("absent", must_park).with("next", next ? std::to_string(*next) : "");
        }
        return troubles;
    }
    // A build that ends before its first heartbeat reports no fault.
    if (troubles.empty() && facts.running.empty() && facts.source != nullptr &&
        leader_.admission().is_required(*facts.source)) {
        troubles.push_back({health::Kind::kAway, application.name});
    }
    for (health::Trouble& each : troubles) {
        each.with("former", std::to_string(*former));
    }
    return troubles;
}

}  // namespace fulmar::sequencer
